#include "manage/definitions/discarded.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/bytes.hpp"
#include "base/sha256.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/queue/arguments.hpp"
#include "manage/definitions/export.hpp"

namespace warren::manage {
namespace {

using broker::Catalog;
using Digests = std::vector<std::uint64_t>;

// ---- definitions without ids ----

// Names an element of a list of the definitions file: "policy 'ha' in vhost '/'". Empty for the registry.
std::string describe_row(std::string_view list, const JsonMap& row) {
  const auto text = [&](std::string_view key) { return text_of(row, key); };
  const std::string in_vhost = fmt::format("in vhost '{}'", text("vhost"));
  if (list == "users") return fmt::format("user '{}'", text("name"));
  if (list == "vhosts") return fmt::format("vhost '{}'", text("name"));
  if (list == "permissions") return fmt::format("the permissions of user '{}' {}", text("user"), in_vhost);
  if (list == "topic_permissions")
    return fmt::format("the permissions of user '{}' for exchange '{}' {}", text("user"), text("exchange"), in_vhost);
  if (list == "global_parameters") return fmt::format("global parameter '{}'", text("name"));
  if (list == "parameters") return fmt::format("{} '{}' {}", text("component"), text("name"), in_vhost);
  if (list == "policies") return fmt::format("policy '{}' {}", text("name"), in_vhost);
  return {};
}

// Digests are stored, so they cannot depend on a key of this process.
std::uint64_t digest_of(std::string_view kind, std::string_view text) {
  return load_big<std::uint64_t>(reinterpret_cast<const char*>(sha256({kind, ":", text}).data()));
}

std::uint64_t name_digest(std::string_view list, const JsonMap& row) {
  return digest_of("name", describe_row(list, row));
}

std::uint64_t content_digest(std::string_view list, const JsonMap& row) { return digest_of(list, to_json(row)); }

std::uint64_t password_digest(const broker::UserDefinition& user) { return digest_of(user.password_hash, user.name); }

bool has(const Digests& digests, std::uint64_t digest) { return std::ranges::binary_search(digests, digest); }

// Calls visit(list, row) for every definition other than queues, exchanges and bindings.
template <class Visit>
void for_each_row(const Catalog& catalog, const registry::RegistryStore* store, Visit visit) {
  struct Rows final : ExportFilter {
    explicit Rows(Visit& to) : visit(to) {}
    bool wants(const broker::QueueDefinition&) override { return false; }
    bool wants(const broker::ExchangeDefinition&) override { return false; }
    bool wants(const broker::Binding&) override { return false; }
    bool wants(std::string_view list, JsonMap& row) override {
      visit(list, row);
      return false;
    }
    Visit& visit;
  } rows(visit);
  (void)export_selected(catalog, store, rows);
}

Digests digests_of(const Catalog& catalog, const registry::RegistryStore* store) {
  Digests digests;
  for_each_row(catalog, store, [&](std::string_view list, const JsonMap& row) {
    digests.push_back(name_digest(list, row));
    digests.push_back(content_digest(list, row));
  });
  catalog.for_each_user([&](const broker::UserDefinition& user) { digests.push_back(password_digest(user)); });
  std::ranges::sort(digests);
  return digests;
}

// ---- queues, exchanges and bindings, which are compared by name ----

class Counterparts {
 public:
  Counterparts(const Catalog& own, const Catalog& other) : own_(own), other_(other) {}

  bool exists(const broker::QueueDefinition& queue) const {
    return other_.find_queue(vhost_there(queue.vhost), queue.name) != nullptr;
  }
  bool exists(const broker::ExchangeDefinition& exchange) const {
    return other_.find_exchange(vhost_there(exchange.vhost), exchange.name) != nullptr;
  }
  bool exists(const broker::Binding& binding) const {
    const broker::ExchangeDefinition& source = binding.source->definition;
    return other_.find_binding({vhost_there(source.vhost), source.name, binding.definition.kind,
                                destination_of(binding), binding.definition.routing_key,
                                binding.definition.arguments}) != nullptr;
  }

  // Whether the other side has an object of this name, but with other properties.
  bool differs(const broker::QueueDefinition& queue) const {
    const broker::QueueDefinition* there = other_.find_queue(vhost_there(queue.vhost), queue.name);
    return there != nullptr && there->ref.id != queue.ref.id && queue.survives_restart() &&
           broker::check_equivalence(*there, queue, {}, false);
  }
  bool differs(const broker::ExchangeDefinition& exchange) const {
    const broker::Exchange* there = other_.find_exchange(vhost_there(exchange.vhost), exchange.name);
    return there != nullptr && broker::check_exchange_equivalence(there->definition, exchange, {});
  }

  static const std::string& destination_of(const broker::Binding& binding) {
    return binding.queue != nullptr ? binding.queue->definition.name : binding.exchange->definition.name;
  }

 private:
  VhostId vhost_there(VhostId vhost) const {
    const broker::VhostDefinition* there = other_.find_vhost(own_.vhost(vhost)->name);
    return there == nullptr ? VhostId() : there->id;
  }

  const Catalog& own_;
  const Catalog& other_;
};

// ---- what is saved ----

// Wants what the winner lacks. But importing a user, a permission or a policy that the loser has not touched would undo
// the winner's change or deletion of it.
class OnlyOnLoser final : public ExportFilter {
 public:
  OnlyOnLoser(const Catalog& loser, const Side& winner, const Digests& baseline)
      : loser_(loser),
        winner_(winner.catalog),
        of_winner_(digests_of(winner.catalog, &winner.registry)),
        baseline_(baseline),
        counterparts_(loser, winner.catalog) {}

  bool has_found_any() const { return has_found_any_; }

  bool wants(const broker::QueueDefinition& queue) override {
    return note(!counterparts_.exists(queue) || counterparts_.differs(queue));
  }
  bool wants(const broker::ExchangeDefinition& exchange) override {
    return note(!counterparts_.exists(exchange) || counterparts_.differs(exchange));
  }
  bool wants(const broker::Binding& binding) override { return note(!counterparts_.exists(binding)); }
  bool wants(std::string_view list, JsonMap& row) override {
    const std::uint64_t content = content_digest(list, row);
    if (has(of_winner_, content)) return false;
    // The import would refuse the permissions of a missing user. Users come first in the file.
    const std::string user(text_of(row, "user"));
    if (!user.empty() && winner_.find_user(user) == nullptr && !std::ranges::binary_search(saved_users_, user))
      return false;
    const std::string_view vhost = text_of(row, list == "vhosts" ? "name" : "vhost");
    const bool is_vhost_missing = loser_.find_vhost(vhost) != nullptr && winner_.find_vhost(vhost) == nullptr;
    if (has(baseline_, content) && !is_vhost_missing) return false;
    if (list == "users") save_user(row);
    return note(true);
  }

 private:
  // A user whose tags have changed must not get back a password that the winner has replaced.
  void save_user(JsonMap& row) {
    const std::string& name = saved_users_.emplace_back(text_of(row, "name"));
    const broker::UserDefinition* there = winner_.find_user(name);
    if (there == nullptr || !has(baseline_, password_digest(*loser_.find_user(name)))) return;
    row["password_hash"] = there->password_hash;
    row.erase("hashing_algorithm");
  }

  bool note(bool is_wanted) {
    has_found_any_ |= is_wanted;
    return is_wanted;
  }

  const Catalog& loser_;
  const Catalog& winner_;
  const Digests of_winner_;
  const Digests& baseline_;
  const Counterparts counterparts_;
  std::vector<std::string> saved_users_;  // ascending
  bool has_found_any_ = false;
};

// ---- what is undone ----

void add_undone(DiscardedDefinitions& found, std::string change) {
  if (++found.undone_count <= DiscardedDefinitions::kUndoneMax) found.undone.push_back(std::move(change));
}

// Without a baseline, the winner may just as well have made the opposite change.
void find_undone_user_changes(const Catalog& loser, const Catalog& winner, const Baseline* baseline,
                              DiscardedDefinitions& found) {
  const std::string_view maybe = baseline == nullptr ? "a possible " : "";
  winner.for_each_user([&](const broker::UserDefinition& user) {
    const broker::UserDefinition* own = loser.find_user(user.name);
    const std::string name = describe_row("users", {{"name", user.name}});
    if (own == nullptr && (baseline == nullptr || has(baseline->digests, digest_of("name", name))))
      add_undone(found, fmt::format("{}deletion of {}", maybe, name));
    if (own != nullptr && own->password_hash != user.password_hash &&
        (baseline == nullptr || !has(baseline->digests, password_digest(*own))))
      add_undone(found, fmt::format("{}password change of {}", maybe, name));
  });
}

// Names what is back in force although the loser had replaced it, such as a permission that it had narrowed.
void find_undone_replacements(const Catalog& loser, const Catalog& winner, const Baseline& baseline,
                              DiscardedDefinitions& found) {
  const Digests of_winner = digests_of(winner, nullptr);
  for_each_row(loser, nullptr, [&](std::string_view list, const JsonMap& row) {
    const std::uint64_t content = content_digest(list, row);
    if (!has(of_winner, name_digest(list, row)) || has(of_winner, content) || has(baseline.digests, content)) return;
    // A change of the password alone has its own entry.
    const std::string_view user = list == "users" ? text_of(row, "name") : std::string_view();
    if (user.empty() || loser.find_user(user)->tags != winner.find_user(user)->tags)
      add_undone(found, "change of " + describe_row(list, row));
  });
  const Counterparts on_winner(loser, winner);
  loser.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    loser.for_each_queue(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (queue.ref.id > baseline.last_queue && on_winner.differs(queue))
        add_undone(found, fmt::format("properties of queue '{}' in vhost '{}'", queue.name, vhost.name));
    });
    loser.for_each_exchange(vhost.id, [&](const broker::Exchange& exchange) {
      const broker::ExchangeDefinition& own = exchange.definition;
      if (own.id > baseline.last_exchange && on_winner.differs(own))
        add_undone(found, fmt::format("properties of exchange '{}' in vhost '{}'", own.name, vhost.name));
    });
  });
}

// Leaves out what was deleted together with its user, vhost, queue or exchange.
void find_undone_deletions(const Catalog& loser, const Catalog& winner, const Baseline& baseline,
                           DiscardedDefinitions& found) {
  const Digests of_loser = digests_of(loser, nullptr);
  for_each_row(winner, nullptr, [&](std::string_view list, const JsonMap& row) {
    const bool has_parents = (!row.contains("user") || loser.find_user(text_of(row, "user")) != nullptr) &&
                             (!row.contains("vhost") || loser.find_vhost(text_of(row, "vhost")) != nullptr);
    const std::uint64_t name = name_digest(list, row);
    if (list != "users" && has_parents && has(baseline.digests, name) && !has(of_loser, name))
      add_undone(found, "deletion of " + describe_row(list, row));
  });
  const Counterparts on_loser(winner, loser);
  winner.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    if (loser.find_vhost(vhost.name) == nullptr) return;
    winner.for_each_queue(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (queue.survives_restart() && queue.ref.id <= baseline.last_queue && !on_loser.exists(queue))
        add_undone(found, fmt::format("deletion of queue '{}' in vhost '{}'", queue.name, vhost.name));
    });
    winner.for_each_exchange(vhost.id, [&](const broker::Exchange& exchange) {
      const broker::ExchangeDefinition& source = exchange.definition;
      if (source.durable && source.id <= baseline.last_exchange && !on_loser.exists(source))
        add_undone(found, fmt::format("deletion of exchange '{}' in vhost '{}'", source.name, vhost.name));
    });
    winner.for_each_binding(vhost.id, [&](const broker::Binding& binding) {
      if (binding.number > baseline.last_binding || on_loser.exists(binding)) return;
      const bool has_destination = binding.queue != nullptr ? on_loser.exists(binding.queue->definition)
                                                            : on_loser.exists(binding.exchange->definition);
      if (has_destination && on_loser.exists(binding.source->definition))
        add_undone(found, fmt::format("deletion of the binding '{}' from '{}' to '{}' in vhost '{}'",
                                      binding.definition.routing_key, binding.source->definition.name,
                                      Counterparts::destination_of(binding), vhost.name));
    });
  });
}

}  // namespace

// The registry is left out, because its values may be large, and a failover waits for this.
Baseline take_baseline(const Catalog& catalog) {
  const broker::CatalogCounters& counters = catalog.counters();
  return {counters.generations.current(), counters.queue, counters.exchange, counters.binding,
          digests_of(catalog, nullptr)};
}

DiscardedDefinitions find_discarded_definitions(const Side& loser, const Side& winner, const Baseline* baseline) {
  DiscardedDefinitions found;
  const Digests none;
  OnlyOnLoser filter(loser.catalog, winner, baseline == nullptr ? none : baseline->digests);
  std::string file = export_selected(loser.catalog, &loser.registry, filter);
  if (filter.has_found_any()) found.file = std::move(file);
  find_undone_user_changes(loser.catalog, winner.catalog, baseline, found);
  if (baseline == nullptr) return found;
  find_undone_replacements(loser.catalog, winner.catalog, *baseline, found);
  find_undone_deletions(loser.catalog, winner.catalog, *baseline, found);
  return found;
}

}  // namespace warren::manage
