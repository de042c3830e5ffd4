// Stands in for the generated table in a build without the management UI.
#include "manage/web/assets.hpp"

namespace warren::manage {

std::span<const WebAsset> web_assets() {
  static constexpr std::string_view kType = "text/plain; charset=utf-8";
  static constexpr std::string_view kNotice =
      "Warren was built without the management UI (Meson option 'web'). The HTTP API is at /api.\n";
  static constexpr WebAsset kAssets[] = {{"/", kType, kNotice, false}, {"/index.html", kType, kNotice, false}};
  return kAssets;
}

}  // namespace warren::manage
