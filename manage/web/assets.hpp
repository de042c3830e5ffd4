// The files of the management UI. The build generates their table (embed.py).
#pragma once

#include <span>
#include <string_view>

namespace warren::manage {

struct WebAsset {
  std::string_view path;
  std::string_view content_type;
  std::string_view content;
  bool is_immutable;  // the path contains a hash of the content
};

std::span<const WebAsset> web_assets();

}  // namespace warren::manage
