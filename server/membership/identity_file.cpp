#include "server/membership/identity_file.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <functional>
#include <sstream>
#include <stdexcept>

#include "manage/secret/random.hpp"
#include "persist/crc32c.hpp"
#include "server/disk/small_files.hpp"
#include "server/settings/cluster_settings.hpp"

namespace warren::server {
namespace {

// The format covers the whole data directory. Formats 1 and 2 were written by builds that were never released. The head
// of a backup's manifest (persist/disk/backup) changes with it.
constexpr int kFormat = 4;
constexpr std::size_t kBytesMax = 256 << 10;
constexpr const char* kCopySuffix = ".spare";

std::string identity_path(const std::string& data_dir) { return data_dir + "/node"; }

std::string identity_text(const StoredIdentity& stored) {
  const cluster::NodeIdentity& identity = stored.identity;
  std::string text = fmt::format(
      "format {}\nname {}\nnode {}\nkind {}\ngeneration {}\nport {}\nfounder {:d}\nserves {:d}\nwipe {:d}\n", kFormat,
      identity.name, identity.self.value, cluster::node_kind_text(identity.kind), identity.generation,
      identity.cluster_port, identity.bootstraps, identity.serves, stored.erase_data);
  if (identity.is_provisional) text += "provisional 1\n";
  if (identity.may_have_left) text += "leaving 1\n";
  for (const broker::NodeDefinition& contact : identity.known_nodes)
    text += fmt::format("contact {} {} {} {} {}\n", contact.id.value, contact.name,
                        cluster::node_kind_text(contact.kind), contact.host, contact.cluster_port);
  return text;
}

bool parse_line(const std::string& line, StoredIdentity& stored) {
  std::istringstream words(line);
  std::string key, text;
  cluster::NodeIdentity& identity = stored.identity;
  words >> key;
  if (key == "format") return true;  // see check_format()
  if (key == "name") return static_cast<bool>(words >> identity.name);
  if (key == "node") return static_cast<bool>(words >> identity.self.value);
  if (key == "kind") return words >> text && cluster::parse_node_kind(text, identity.kind);
  if (key == "generation") return static_cast<bool>(words >> identity.generation);
  if (key == "port") return static_cast<bool>(words >> identity.cluster_port);
  if (key == "founder") return static_cast<bool>(words >> identity.bootstraps);
  if (key == "serves") return static_cast<bool>(words >> identity.serves);
  if (key == "wipe") return static_cast<bool>(words >> stored.erase_data);
  if (key == "provisional") return static_cast<bool>(words >> identity.is_provisional);
  if (key == "leaving") return static_cast<bool>(words >> identity.may_have_left);
  if (key != "contact") return key.empty();
  broker::NodeDefinition contact;
  if (!(words >> contact.id.value >> contact.name >> text >> contact.host >> contact.cluster_port)) return false;
  identity.known_nodes.push_back(contact);
  return cluster::parse_node_kind(text, identity.known_nodes.back().kind);
}

// Appends a checksum of the text as its last line.
std::string with_checksum(const std::string& text) {
  return fmt::format("{}sum {:08x}\n", text, persist::crc32c(0, text));
}

struct FileCopy {
  bool exists = false;
  std::string text;  // empty: corrupt
};

FileCopy read_copy(const std::string& path) {
  FileCopy copy;
  std::ifstream file(path, std::ios::binary);
  if (!file) return copy;
  copy.exists = true;
  std::string text(kBytesMax, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(file.gcount()));
  const std::size_t sum = text.rfind("sum ");
  if (sum != std::string::npos && with_checksum(text.substr(0, sum)) == text) copy.text = text.substr(0, sum);
  return copy;
}

// The format is the first line, in every version.
void check_format(const std::string& text, const std::string& path) {
  std::istringstream words(text);
  std::string key;
  int format = 0;
  if (!(words >> key >> format) || key != "format")
    throw std::runtime_error(fmt::format("the file {} does not begin with a format version", path));
  if (format == kFormat) return;
  throw std::runtime_error(fmt::format(
      "the data directory {} has format {}, and this version of Warren reads only format {}: {}",
      std::filesystem::path(path).parent_path().string(), format, kFormat,
      format > kFormat ? "start the newer version that wrote it"
                       : "start the older version that wrote it, run 'warrenctl export_definitions' and consume the "
                         "messages that you need; then remove the directory, start this version and run 'warrenctl "
                         "import_definitions'"));
}

StoredIdentity parse_identity(const std::string& text, const std::string& path) {
  check_format(text, path);
  StoredIdentity stored;
  std::istringstream lines(text);
  std::string line;
  while (std::getline(lines, line))
    if (!parse_line(line, stored))
      throw std::runtime_error(fmt::format("the file {} is corrupt, or a newer version wrote it", path));
  if (!stored.identity.self || stored.identity.name.empty())
    throw std::runtime_error(fmt::format("the file {} contains no node name or id", path));
  return stored;
}

// Lets `change` edit the stored identity, and stores the result if it differs.
Result<Done, std::string> change_identity(const std::string& data_dir,
                                          const std::function<void(cluster::NodeIdentity&)>& change) {
  const std::string path = identity_path(data_dir);
  const FileCopy copy = read_copy(path);
  if (copy.text.empty()) return fmt::format("the file {} is corrupt or missing", path);
  StoredIdentity stored = parse_identity(copy.text, path);
  change(stored.identity);
  if (identity_text(stored) == copy.text) return Done{};
  return write_identity(data_dir, stored);
}

}  // namespace

std::optional<IdentityOnDisk> read_identity(const std::string& data_dir) {
  const std::string path = identity_path(data_dir), spare_path = path + kCopySuffix;
  const FileCopy copy = read_copy(path), spare = read_copy(spare_path);
  if (!copy.exists && !spare.exists) return std::nullopt;
  if (copy.text.empty() && spare.text.empty())
    throw std::runtime_error(fmt::format("the files {} and {} are corrupt", path, spare_path));
  IdentityOnDisk stored{copy.text.empty() ? parse_identity(spare.text, spare_path) : parse_identity(copy.text, path)};
  if (copy.text.empty())
    stored.error = fmt::format("recovery: the file {} is corrupt or missing; using {}", path, spare_path);
  else if (copy.text != spare.text)
    stored.error = fmt::format("recovery: the file {} is corrupt, outdated or missing; replacing it", spare_path);
  return stored;
}

Result<Done, std::string> write_identity(const std::string& data_dir, const StoredIdentity& stored) {
  const std::string text = with_checksum(identity_text(stored));
  for (const char* ending : {"", kCopySuffix})
    if (Result<Done, std::string> written = replace_file(identity_path(data_dir) + ending, text); !written)
      return written;
  sync_directory(data_dir);
  return Done{};
}

Result<Done, std::string> write_disc_identity(const std::string& data_dir) {
  return change_identity(data_dir, [](cluster::NodeIdentity& identity) { identity.kind = broker::NodeKind::disc; });
}

Result<Done, std::string> write_first_peers(const std::string& data_dir,
                                            const std::vector<broker::NodeDefinition>& peers) {
  return change_identity(data_dir, [&peers](cluster::NodeIdentity& identity) {
    if (std::exchange(identity.bootstraps, false)) identity.known_nodes = peers;
  });
}

Result<Done, std::string> write_may_have_left(const std::string& data_dir, bool may_have_left) {
  return change_identity(data_dir,
                         [may_have_left](cluster::NodeIdentity& identity) { identity.may_have_left = may_have_left; });
}

void erase_data_files(const std::string& data_dir) {
  for (const char* part : {"/journal", "/store"}) {
    std::error_code error;
    std::filesystem::remove_all(data_dir + part, error);
    if (error) throw std::runtime_error(fmt::format("cannot remove {}{}: {}", data_dir, part, error.message()));
  }
}

void erase_identity(const std::string& data_dir) {
  for (const char* ending : {kCopySuffix, ""}) {
    const std::string path = identity_path(data_dir) + ending;
    if (::unlink(path.c_str()) != 0 && errno != ENOENT) throw std::runtime_error(file_error("cannot remove", path));
  }
  sync_directory(data_dir);
}

std::uint64_t random_identity() { return manage::random_value<std::uint64_t>() | 1; }

}  // namespace warren::server
