// Stands in for the generated table in a build without the web interface.
#include "manage/web/assets.hpp"

namespace warren::manage {

std::span<const WebAsset> web_assets() {
  static constexpr std::string_view kType = "text/plain; charset=utf-8";
  static constexpr std::string_view kNotice =
      "This Warren was built without its web interface (the option 'web' of Meson). The HTTP API is at /api.\n";
  static constexpr WebAsset kAssets[] = {{"/", kType, kNotice, false}, {"/index.html", kType, kNotice, false}};
  return kAssets;
}

}  // namespace warren::manage
