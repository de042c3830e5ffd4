#include "manage/definitions/import_report.hpp"

#include <fmt/core.h>

#include <utility>

#include "manage/protocol/request.hpp"

namespace warren::manage {

void ImportReport::count(std::string_view list, bool has_existed) {
  const bool stays = list == "queues" || list == "exchanges" || list == "bindings";
  JsonMap& counts = !has_existed ? created_ : stays ? existing_ : replaced_;
  const std::int64_t before = integer_of(counts, list).value_or(0);
  counts[list] = before + 1;
}

void ImportReport::warn(std::string text) {
  if (++warning_count_ <= kWarningsMax) warnings_.push_back(std::move(text));
}

std::vector<std::string> ImportReport::warnings() const {
  std::vector<std::string> all = warnings_;
  if (warning_count_ > kWarningsMax)
    all.push_back(fmt::format("{} more definition(s) were skipped or have no effect", warning_count_ - kWarningsMax));
  return all;
}

JsonMap ImportReport::to_map() const {
  const std::vector<std::string> all = warnings();
  return {{"created", created_},
          {"replaced", replaced_},
          {"existing", existing_},
          {kWarnings, JsonList(all.begin(), all.end())}};
}

}  // namespace warren::manage
