// Invariant of the stored catalog: the writes of all commands together contain the whole catalog.
#include <memory>
#include <set>

#include "tests/broker/catalog/codec/stored_world.hpp"
#include "tests/broker/catalog/random_commands.hpp"

namespace warren::broker {
namespace {

// Applies random commands to a catalog, stores their writes, and restarts it now and then.
class RandomHistory {
 public:
  explicit RandomHistory(std::uint64_t seed) : commands_(seed), rng_(seed) {}

  void run(int commands) {
    for (int i = 0; i < commands; ++i) {
      step(commands_.next());
      if (rng_.one_in(100)) restart();
    }
  }

  // Deletes every object and checks that no record is left.
  void delete_all() {
    for (const char* vhost : {"v0", "v1"}) step(DeleteVhost{vhost});
    for (const char* user : {"u0", "u1", "u2"}) step(DeleteUser{user});
    for (std::uint32_t node = 1; node <= catalog_->counters().node.value; ++node) step(RemoveNode{NodeId(node)});
    step(SetClusterName{});
    for (const char* parameter : {"p0", "p1", "p2"}) step(ClearParameter{{}, {}, parameter});
    records_.erase(counters_key());
    CHECK(records_.empty());
  }

  void restart() {
    auto restored = std::make_unique<Catalog>();
    const RestoreReport report = image_.restore(*restored);
    CHECK(report.warnings.empty());
    CHECK(report.writes.empty());
    CHECK(catalog_text(*restored) == catalog_text(*catalog_));
    CHECK(encode(restored->counters()) == encode(catalog_->counters()));
    Catalog other;  // as on another shard
    (void)image_.restore(other);
    CHECK(catalog_text(other) == catalog_text(*restored));
    CHECK(other.revision() == restored->revision());
    CHECK(other.routes_version().revision == restored->routes_version().revision);
    CHECK(encode(other.counters()) == encode(restored->counters()));
    catalog_ = std::move(restored);
  }

 private:
  void step(const Command& command) {
    const auto result = catalog_->apply(command);
    if (!result.ok()) return;
    std::vector<DefinitionWrite> writes;
    definition_writes(*catalog_, result.value(), writes);
    for (const DefinitionWrite& write : writes) {
      image_.apply(write);
      if (write.erased)
        CHECK_MESSAGE(records_.erase(write.key) == 1, "what is erased was there");
      else
        records_[write.key] = write.value;
    }
    check_ids_are_new(result.value());
    StoredRecords stored = records_;
    stored.erase(counters_key());
    CHECK(stored == expected_records(*catalog_));
  }

  void check_ids_are_new(const CatalogChanges& applied) {
    for (const Change& change : applied.changes) {
      if (const auto* queue = std::get_if<QueueCreated>(&change)) {
        CHECK(queues_.insert(queue->queue).second);
      } else if (const auto* vhost = std::get_if<VhostCreated>(&change)) {
        CHECK(vhosts_.insert(vhost->vhost).second);
      } else if (const auto* binding = std::get_if<BindingCreated>(&change)) {
        CHECK(bindings_.insert(binding->number).second);
      } else if (const auto* node = std::get_if<NodeAdded>(&change)) {
        CHECK(nodes_.insert(node->node).second);
      }
    }
  }

  RandomCommands commands_;
  Rng rng_;
  std::unique_ptr<Catalog> catalog_ = std::make_unique<Catalog>();
  CatalogImage image_;
  StoredRecords records_;
  std::set<QueueId> queues_;
  std::set<VhostId> vhosts_;
  std::set<std::uint64_t> bindings_;
  std::set<NodeId> nodes_;
};

}  // namespace

TEST_CASE("after any commands the stored records restore the same catalog, and no id is reused" *
          doctest::test_suite("long")) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    RandomHistory history(seed);
    history.run(250);
    history.restart();
    history.run(50);
    history.restart();
    history.delete_all();
  }
}

}  // namespace warren::broker
