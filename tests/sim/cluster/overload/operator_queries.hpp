// The read-only queries that warrenctl, the HTTP API and doctor send to the shards of a node.
#pragma once

#include <cstdint>
#include <map>

#include "base/rng.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/core/shard_query.hpp"
#include "tests/sim/sim_context.hpp"

namespace warren::sim::multi_node {

// Returns a query of a random kind that asks for all columns. It changes nothing on the node.
manage::ShardQuery random_query(const broker::Catalog& catalog, Rng& rng);

// Tracks the queries whose results are outstanding.
class OperatorQueries {
 public:
  // The query was sent to `shards` shards at `now`, and each of them must return a result.
  void expect_results(std::uint64_t id, ShardIndex shards, Micros now) { open_[id] = {shards, now}; }
  // Ignores a result that nobody expects.
  void on_result(std::uint64_t id);
  // The node has crashed.
  void forget_open() { open_.clear(); }
  // When the oldest query that lacks a result was sent; the greatest time if there is none.
  Micros oldest_open() const;

 private:
  struct Query {
    ShardIndex missing_results = 0;  // at least 1
    Micros sent_at = 0;
  };
  std::map<std::uint64_t, Query> open_;  // by id; ids ascend with time
};

}  // namespace warren::sim::multi_node
