#include "manage/registry/config_archive.hpp"

#include <fmt/core.h>
#include <yaml.h>
#include <zip.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "base/text/json.hpp"
#include "base/text/utf8.hpp"

namespace warren::manage {
namespace {

constexpr const char* kListFile = ".metadata.yml";
constexpr const char* kOldListFile = ".meta.yml";

// ---- zip ----

using ArchiveFiles = std::map<std::string, std::string, std::less<>>;  // contents by path
using ZipSource = std::unique_ptr<zip_source_t, decltype(&zip_source_free)>;
using ZipArchive = std::unique_ptr<zip_t, decltype(&zip_discard)>;

// Null: it is no zip. Otherwise the archive shares the source.
ZipArchive open_zip(const ZipSource& source, int flags) {
  ZipArchive archive(source ? zip_open_from_source(source.get(), flags, nullptr) : nullptr, zip_discard);
  if (archive) zip_source_keep(source.get());
  return archive;
}

std::string archive_too_large() {
  return fmt::format("an archive can contain at most {} files and {} MiB in total", kArchiveFilesMax,
                     kArchiveBytesMax >> 20);
}

// None: it is damaged, encrypted, or does not have the declared size.
std::optional<std::string> unpack_file(zip_t* archive, const zip_stat_t& about) {
  const std::unique_ptr<zip_file_t, decltype(&zip_fclose)> file(zip_fopen_index(archive, about.index, 0), zip_fclose);
  std::string content(about.size, '\0');
  if (!file || zip_fread(file.get(), content.data(), content.size()) != static_cast<zip_int64_t>(content.size()))
    return std::nullopt;
  // The library compares the checksum when it reaches the end.
  char more = 0;
  if (zip_fread(file.get(), &more, 1) != 0) return std::nullopt;
  return content;
}

Result<ArchiveFiles, std::string> unpack_zip(std::string_view zip) {
  const ZipSource source(zip_source_buffer_create(zip.data(), zip.size(), 0, nullptr), zip_source_free);
  const ZipArchive archive = open_zip(source, ZIP_RDONLY);
  if (!archive || zip.empty()) return std::string("the file is not a zip archive, or is incomplete");
  const auto count = static_cast<zip_uint64_t>(zip_get_num_entries(archive.get(), 0));
  if (count > kArchiveFilesMax) return archive_too_large();
  ArchiveFiles files;
  std::size_t bytes_left = kArchiveBytesMax;
  for (zip_uint64_t index = 0; index < count; ++index) {
    zip_stat_t about;
    if (zip_stat_index(archive.get(), index, 0, &about) != 0) return std::string("the zip archive is damaged");
    const std::string_view path = about.name;
    if (path.ends_with('/')) continue;
    if (about.size > bytes_left) return archive_too_large();
    bytes_left -= about.size;
    std::optional<std::string> content = unpack_file(archive.get(), about);
    if (!content) return fmt::format("'{}' in the archive is damaged or encrypted", path);
    if (!files.emplace(path, std::move(*content)).second) return fmt::format("'{}' is in the archive twice", path);
  }
  return files;
}

// None: the library has no memory. Requires: the texts outlive the call, and there is at least one.
std::optional<std::string> pack_zip(const std::vector<std::pair<std::string, std::string_view>>& files) {
  const ZipSource target(zip_source_buffer_create(nullptr, 0, 0, nullptr), zip_source_free);
  ZipArchive archive = open_zip(target, ZIP_TRUNCATE);
  if (!archive) return std::nullopt;
  for (const auto& [path, content] : files) {
    ZipSource source(zip_source_buffer(archive.get(), content.data(), content.size(), 0), zip_source_free);
    if (!source || zip_file_add(archive.get(), path.c_str(), source.get(), ZIP_FL_ENC_UTF_8) < 0) return std::nullopt;
    (void)source.release();  // the archive has taken it
  }
  if (zip_close(archive.get()) != 0) return std::nullopt;
  (void)archive.release();  // closing has freed it
  zip_stat_t about;
  if (zip_source_stat(target.get(), &about) != 0 || zip_source_open(target.get()) != 0) return std::nullopt;
  std::string zip(about.size, '\0');
  const bool is_read = zip_source_read(target.get(), zip.data(), zip.size()) == static_cast<zip_int64_t>(zip.size());
  zip_source_close(target.get());
  return is_read ? std::optional(std::move(zip)) : std::nullopt;
}

// ---- the list of values ----

struct ListedValue {
  std::string type;
  std::string application;
};
using ValueList = std::map<std::string, ListedValue, std::less<>>;  // by path

// Collects the records of "metadata: [{group: G, dataId: NAME, type: T, appName: A}, ...]" from the parser's events.
class ValueListReader {
 public:
  // Returns false if the document has another shape.
  bool on_event(const yaml_event_t& event) {
    switch (event.type) {
      case YAML_MAPPING_START_EVENT:
      case YAML_SEQUENCE_START_EVENT: return ++depth_ <= kRecordDepth;
      case YAML_SEQUENCE_END_EVENT: --depth_; return true;
      case YAML_MAPPING_END_EVENT: return depth_-- != kRecordDepth || end_record();
      case YAML_SCALAR_EVENT:
        if (depth_ == kRecordDepth) on_scalar(event);
        return true;
      default: return event.type != YAML_ALIAS_EVENT;
    }
  }
  ValueList take() { return std::move(list_); }

 private:
  static constexpr int kRecordDepth = 3;

  void on_scalar(const yaml_event_t& event) {
    std::string text(reinterpret_cast<const char*>(event.data.scalar.value), event.data.scalar.length);
    if (!key_) {
      key_ = std::move(text);
      return;
    }
    if (event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE && (text == "null" || text == "~")) text.clear();
    if (key_ == "group")
      group_ = std::move(text);
    else if (key_ == "dataId")
      name_ = std::move(text);
    else if (key_ == "type")
      value_.type = std::move(text);
    else if (key_ == "appName")
      value_.application = std::move(text);
    key_.reset();
  }

  bool end_record() {
    const bool is_named = !group_.empty() && !name_.empty();
    list_[std::exchange(group_, {}) + '/' + std::exchange(name_, {})] = std::exchange(value_, {});
    return is_named && list_.size() <= kArchiveFilesMax;
  }

  int depth_ = 0;                   // of open mappings and sequences
  std::optional<std::string> key_;  // whose value comes next
  std::string group_;
  std::string name_;
  ListedValue value_;
  ValueList list_;
};

Result<ValueList, std::string> read_value_list(std::string_view text) {
  // The library compares each of these directives with all earlier ones. Nacos writes none.
  if (text.find("%TAG ") != text.npos || text.find("%TAG\t") != text.npos)
    return fmt::format("{} must not contain a %TAG directive", kListFile);
  yaml_parser_t parser;
  if (yaml_parser_initialize(&parser) == 0) return std::string("not enough memory to process the archive");
  const std::unique_ptr<yaml_parser_t, decltype(&yaml_parser_delete)> cleanup(&parser, yaml_parser_delete);
  yaml_parser_set_input_string(&parser, reinterpret_cast<const unsigned char*>(text.data()), text.size());
  ValueListReader reader;
  for (bool has_ended = false; !has_ended;) {
    yaml_event_t event;
    if (yaml_parser_parse(&parser, &event) == 0)
      return fmt::format("line {} of {} is not valid YAML", parser.problem_mark.line + 1, kListFile);
    const bool fits = reader.on_event(event);
    has_ended = event.type == YAML_STREAM_END_EVENT;
    yaml_event_delete(&event);
    if (!fits) return fmt::format("{} must contain a 'metadata' list of records with 'group' and 'dataId'", kListFile);
  }
  return reader.take();
}

// Nacos 1 writes lines "GROUP.NAME.app=APPLICATION", with '~' for the last dot of the name.
using OldValueList = std::map<std::string_view, std::string_view>;

OldValueList read_old_value_list(std::string_view text) {
  OldValueList list;
  while (!text.empty() && list.size() < kArchiveFilesMax) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    if (const std::size_t at = line.find('='); at != line.npos) list[line.substr(0, at)] = line.substr(at + 1);
  }
  return list;
}

// For a value that no record describes. As in Nacos, the end of its name gives the type.
ListedValue guess_record(const registry::Name& value, const OldValueList& old_list) {
  constexpr std::pair<std::string_view, std::string_view> kTypes[] = {{".properties", "properties"},
                                                                      {".xml", "xml"},
                                                                      {".json", "json"},
                                                                      {".html", "html"},
                                                                      {".htm", "html"},
                                                                      {".yaml", "yaml"},
                                                                      {".yml", "yaml"},
                                                                      {".toml", "toml"}};
  ListedValue record;
  for (const auto& [ending, type] : kTypes)
    if (value.name.ends_with(ending)) record.type = type;
  std::string name = value.name;
  if (const std::size_t dot = name.rfind('.'); dot != name.npos) name[dot] = '~';
  const auto found = old_list.find(fmt::format("{}.{}.app", value.group, name));
  if (found != old_list.end()) record.application = found->second;
  return record;
}

std::string take_file(ArchiveFiles& files, const std::string& path) {
  auto file = files.extract(path);
  return file ? std::move(file.mapped()) : std::string();
}

}  // namespace

Result<ConfigArchive, std::string> read_config_archive(std::string_view zip) {
  Result<ArchiveFiles, std::string> files = unpack_zip(zip);
  if (!files) return std::move(files.error());
  Result<ValueList, std::string> list = read_value_list(take_file(*files, kListFile));
  if (!list) return std::move(list.error());
  for (const auto& [path, record] : *list)
    if (!files->contains(path)) return fmt::format("{} lists '{}', which is not in the archive", kListFile, path);
  const std::string old_text = take_file(*files, kOldListFile);
  const OldValueList old_list = read_old_value_list(old_text);
  ConfigArchive archive;
  for (auto& [path, content] : *files) {
    if (std::ranges::count(path, '/') != 1 || path.ends_with("/.DS_Store")) {
      archive.other_files.push_back(path);
      continue;
    }
    if (!is_utf8(content)) return fmt::format("'{}' in the archive is not UTF-8", path);
    const std::size_t slash = path.find('/');
    registry::Value value{.name = {{}, path.substr(0, slash), path.substr(slash + 1)}, .content = std::move(content)};
    if (value.name.name == kListFile || value.name.name == kOldListFile)
      return fmt::format("'{}' must be at the top level of the archive: zip the contents of its directory", path);
    const auto listed = list->find(path);
    ListedValue record = listed != list->end() ? listed->second : guess_record(value.name, old_list);
    value.type = std::move(record.type);
    value.application = std::move(record.application);
    archive.values.push_back(std::move(value));
  }
  return archive;
}

Result<PackedArchive, std::string> write_config_archive(std::span<const registry::ValuePtr> values) {
  // A string of JSON is one of YAML too.
  const auto as_yaml = [](const std::string& text) { return to_json(JsonValue(text)); };
  std::string list = values.empty() ? "metadata: []\n" : "metadata:\n";
  std::vector<std::pair<std::string, std::string_view>> files;
  std::size_t bytes = 0;
  for (const registry::ValuePtr& value : values) {
    // Unpacking such a path would write outside of the directory.
    if (value->name.group == ".." || value->name.name == "..")
      return std::string("a config whose group or name is '..' cannot be exported as a file; use export_definitions");
    list += fmt::format("- dataId: {}\n  group: {}\n  type: {}\n  appName: {}\n", as_yaml(value->name.name),
                        as_yaml(value->name.group), as_yaml(value->type), as_yaml(value->application));
    files.emplace_back(value->name.group + '/' + value->name.name, value->content);
    bytes += value->content.size();
  }
  files.emplace_back(kListFile, list);
  if (files.size() > kArchiveFilesMax || bytes + list.size() > kArchiveBytesMax)
    return archive_too_large() + "; export one group at a time";
  std::optional<std::string> zip = pack_zip(files);
  if (!zip) return std::string("not enough memory to process the archive");
  return PackedArchive{std::move(*zip)};
}

}  // namespace warren::manage
