#include "server/definitions_files.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <memory>
#include <system_error>
#include <utility>

#include "base/base64.hpp"
#include "base/password.hpp"
#include "manage/local/user_files.hpp"
#include "manage/protocol/limits.hpp"
#include "manage/secret/random.hpp"
#include "server/admin/admin_gateway.hpp"
#include "server/log.hpp"

namespace warren::server {

namespace fs = std::filesystem;

namespace {

// Monitoring tools distinguish clusters by this parameter.
broker::Command cluster_id_parameter() {
  const std::string id = encode_base64url(manage::random_bytes(16));
  return broker::SetParameter{{}, {}, "internal_cluster_id", fmt::format("\"rabbitmq-cluster-id-{}\"", id)};
}

struct FileImport {
  AdminGateway& gateway;
  std::vector<manage::OperationRequest> requests;
  std::function<void()> done;

  void fail(std::string_view why) const {
    log(fault_line(LastingFault::import_failed, fmt::format("admin: load_definitions: import failed: {}", why)));
    done();
  }
};

void import_from(const std::shared_ptr<FileImport>& files, std::size_t next) {
  if (next == files->requests.size()) return files->done();
  files->gateway.on_request(files->requests[next], kFileAuthor, [files, next](const manage::AdminResult& result) {
    if (result)
      import_from(files, next + 1);
    else
      files->fail(result.error().message);
  });
}

}  // namespace

Result<std::vector<manage::DefinitionsFile>, std::string> read_definitions_files(const std::string& path) {
  std::error_code error;
  std::vector<fs::path> paths;
  if (fs::is_directory(path, error)) {
    for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error))
      if (at->path().extension() == ".json") paths.push_back(at->path());
    std::ranges::sort(paths);
  } else {
    paths.emplace_back(path);
  }
  std::vector<manage::DefinitionsFile> files;
  if (error) return fmt::format("definitions {} cannot be read: {}", path, error.message());
  for (const fs::path& one : paths) {
    FileContent text = manage::read_user_text(one.string(), manage::limits::kDefinitionsBytesMax);
    if (!text) return "definitions file: " + text.error().text;
    files.push_back({one.string(), *std::move(text)});
  }
  return files;
}

Result<std::vector<broker::Command>, std::string> first_definitions(const Settings& settings, ShardIndex shards) {
  const std::uint32_t salt = manage::random_value<std::uint32_t>();
  std::vector<broker::Command> first{cluster_id_parameter()};
  if (settings.definitions_file.empty()) {
    std::ranges::move(
        broker::default_definitions(hash_password(settings.first_user.password.reveal(), salt), settings.first_user),
        std::back_inserter(first));
    std::ranges::move(settings.admin_rules.new_vhosts.commands_for(settings.first_user.vhost),
                      std::back_inserter(first));
    broker::Catalog trial;
    for (const broker::Command& command : first)
      if (const auto applied = trial.apply(command); !applied)
        return "default_user or default_vhost is not valid: " + applied.error().text;
    return first;
  }
  const auto files = read_definitions_files(settings.definitions_file);
  if (!files) return files.error();
  auto commands = manage::initial_definitions(*files, shards, salt, settings.admin_rules);
  if (!commands) return commands.error();
  std::ranges::move(*commands, std::back_inserter(first));
  return first;
}

void import_definitions_files(const Settings& settings, const broker::Catalog& catalog, AdminGateway& gateway,
                              std::function<void()> done) {
  const auto import = std::make_shared<FileImport>(FileImport{gateway, {}, std::move(done)});
  const auto files = read_definitions_files(settings.definitions_file);
  if (!files) return import->fail(files.error());
  import->requests = manage::import_requests(*files, settings.skips_unchanged_definitions, catalog);
  import_from(import, 0);
}

}  // namespace warren::server
