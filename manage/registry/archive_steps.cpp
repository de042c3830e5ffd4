#include "manage/registry/archive_steps.hpp"

#include <fmt/core.h>

#include <memory>
#include <utility>

#include "base/base64.hpp"
#include "manage/protocol/names.hpp"
#include "manage/registry/config_archive.hpp"
#include "manage/registry/registry_export.hpp"
#include "manage/registry/registry_rows.hpp"
#include "registry/node/registry.hpp"

namespace warren::manage {
namespace {

// An archive becomes a definitions file, whose import checks all values and limits before it sets the first value.
// The steps that read or write all texts run on another thread.
class ArchiveImport : public std::enable_shared_from_this<ArchiveImport> {
 public:
  ArchiveImport(std::string vhost, std::string if_exists)
      : vhost_(std::move(vhost)), if_exists_(std::move(if_exists)) {}

  RequestStep start(std::string base64) {
    return LaterStep{[self = shared_from_this()](const AdminContext& context) { return self->look_up(context); },
                     [self = shared_from_this(), base64 = std::move(base64)] { self->unpack(base64); }};
  }

 private:
  void unpack(const std::string& base64) {
    const std::optional<std::string> zip = decode_base64(base64);
    Result<ConfigArchive, std::string> read = std::string("the archive must be Base64-encoded");
    if (zip) read = read_config_archive(*zip);
    if (!read) {
      error_ = std::move(read.error());
      return;
    }
    archive_ = *std::move(read);
    if (archive_.values.empty())
      error_ = "the archive contains no configs: each config must be a file named GROUP/NAME";
  }

  RequestStep look_up(const AdminContext& context) {
    if (!error_.empty()) return refuse(error_, kDataError, "bad_archive");
    for (registry::Value& value : archive_.values) {
      value.name.vhost = vhost_;
      present_.push_back(context.node_registry->store().values().find(value.name));
    }
    return LaterStep{[self = shared_from_this()](const AdminContext&) { return self->submit(); },
                     [self = shared_from_this()] { self->write_file(); }};
  }

  // An equal value is no conflict, so that a script can run twice.
  void write_file() {
    JsonList definitions;
    for (std::size_t at = 0; at < archive_.values.size(); ++at) {
      const registry::Value& value = archive_.values[at];
      if (present_[at] == nullptr || if_exists_ == "overwrite") {
        definitions.emplace_back(config_definition(value));
        continue;
      }
      const bool is_conflict = if_exists_ == "abort" && present_[at]->content != value.content;
      (is_conflict ? conflicts_ : skipped_)
          .emplace_back(JsonMap{{"group", value.name.group}, {"name", value.name.name}});
    }
    imported_ = definitions.size();
    archive_.values = {};
    JsonMap file;
    file[names::kRegistryList] = std::move(definitions);
    file_ = to_json(file);
  }

  RequestStep submit() {
    if (!conflicts_.empty()) {
      const JsonMap& first = conflicts_.front().get_object();
      return AdminResult(
          AdminError{fmt::format("nothing was imported: config '{}' of group '{}' already exists with different "
                                 "content ({} in total); choose whether to skip or overwrite conflicting configs",
                                 text_of(first, "name"), text_of(first, "group"), conflicts_.size()),
                     kDataError, "config_exists", conflicts_});
    }
    const JsonMap summary{{"imported", imported_},
                          {"skipped", skipped_},
                          {"other_files", JsonList(archive_.other_files.begin(), archive_.other_files.end())}};
    if (imported_ == 0) return AdminResult(JsonValue(summary));
    return NodeCommandStep{.command = ImportFile{std::move(file_), vhost_},
                           .resume = [summary](AdminResult result, const AdminContext&) {
                             return RequestStep(result ? AdminResult(JsonValue(summary)) : std::move(result));
                           }};
  }

  const std::string vhost_;
  const std::string if_exists_;
  std::string error_;  // empty: the archive is valid
  ConfigArchive archive_;
  std::vector<registry::ValuePtr> present_;  // for each value of the archive; null: it is new
  JsonList conflicts_;
  JsonList skipped_;
  std::size_t imported_ = 0;
  std::string file_;
};

AdminResult packed_result(const std::vector<registry::ValuePtr>& values) {
  const Result<PackedArchive, std::string> packed = write_config_archive(values);
  if (!packed) return AdminError{packed.error(), kDataError, "bad_archive", {}};
  return JsonValue(JsonMap{{"values", values.size()}, {"archive", encode_base64(packed->zip)}});
}

}  // namespace

RequestStep import_config_archive(const JsonMap& arguments, const AdminContext&) {
  const std::string if_exists = arguments.contains("if_exists") ? text_in(arguments, "if_exists") : "abort";
  if (if_exists != "abort" && if_exists != "skip" && if_exists != "overwrite")
    return AdminResult(invalid_argument(
        fmt::format("the action for existing configs must be abort, skip or overwrite, but is '{}'", if_exists)));
  return std::make_shared<ArchiveImport>(vhost_in(arguments), if_exists)->start(text_in(arguments, "archive"));
}

RequestStep export_config_archive(const JsonMap& arguments, const AdminContext&) {
  const registry::Name pattern{vhost_in(arguments), text_in(arguments, "group"), text_in(arguments, "name")};
  return RegistryStep{registry::SearchValues{pattern, true}, false, [](registry::Outcome outcome) {
                        if (!outcome) return RequestStep(AdminResult(admin_error(outcome.error())));
                        auto& page = std::get<registry::Page<registry::ValuePtr>>(*outcome);
                        return compute_result(true, [values = std::move(page.items)] { return packed_result(values); });
                      }};
}

}  // namespace warren::manage
