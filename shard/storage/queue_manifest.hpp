// The part of the catalog that a ram node or a witness stores: what recovery needs to assign the messages on the disk
// to their queues, and to find the other nodes (decision 16).
//
// The manifest is a catalog in the format of a disc node, so recovery has one path. It has the nodes, the counters, and
// the name and vhost of each durable queue that this node owns or mirrors. Other durable queues have only numbers in
// it, because the disk may have their messages too: another shard's WAL can be ahead of the manifest, and a node that
// is marked down keeps its former mirrors. Recovery erases the messages of queues that the manifest lacks.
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

  // Returns the writes to make instead of `writes`, which a disc node would make for the latest change of the catalog.
  Writes filter(const Writes& writes, const broker::Catalog& catalog);
  // Returns the writes that turn the stored manifest into that of the catalog. They must become durable together.
  Writes replace(const broker::Catalog& catalog);
  // Returns the writes that erase the stored manifest.
  Writes erase();

 private:
  using Records = std::map<std::string, std::string, std::less<>>;

  void put_queue(const broker::QueueDefinition& queue, const broker::Catalog& catalog, Writes& kept);
  void put(std::string key, std::string value, Writes& kept);

  NodeId self_;
  Records stored_;  // has every key that the disk has after the writes returned so far
};

}  // namespace warren::shard
