// The part of the catalog that a ram node or a witness stores: what recovery needs to assign the messages on the disk
// to their queues, and to find the other nodes (decision 16).
//
// The manifest is a catalog in a disc node's format, so recovery needs only one code path. It contains the nodes, the
// counters, and the definition and vhost of each durable queue that this node owns or mirrors. Other durable queues are
// listed with numbers only, because the disk may hold their messages too: another shard's WAL can be ahead of the
// manifest, and a node that is marked down keeps its former mirrors. Recovery erases the messages of unlisted queues.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/catalog/codec/definition_writes.hpp"

namespace warren::shard {

class QueueManifest {
 public:
  using Writes = std::vector<broker::DefinitionWrite>;

  // `recovered` is the catalog that was restored from the disk.
  QueueManifest(NodeId self, const broker::Catalog& recovered);

  // Converts `writes`, which a disc node would make for the latest catalog change, into the writes that update the
  // manifest.
  Writes filter(const Writes& writes, const broker::Catalog& catalog);
  // Returns the writes that make the stored manifest match `catalog`. They must become durable atomically.
  Writes replace(const broker::Catalog& catalog);
  // Returns the writes that erase the stored manifest.
  Writes erase();

 private:
  using Records = std::map<std::string, std::string, std::less<>>;

  void put_queue(const broker::QueueDefinition& queue, const broker::Catalog& catalog, Writes& kept);
  void put(std::string key, std::string value, Writes& kept);

  NodeId self_;
  Records stored_;  // the manifest's records; includes every key that is on disk after the writes returned so far
};

}  // namespace warren::shard
