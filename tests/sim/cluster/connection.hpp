// The side of a simulated client that the world drives.
#pragma once

#include <string>
#include <string_view>

#include "tests/sim/cluster/member.hpp"

namespace warren::sim::multi_node {

class Connection {
 public:
  virtual ~Connection() = default;

  bool connected() const { return static_cast<bool>(session_); }
  SessionId session() const { return session_; }
  MemberIndex at() const { return at_; }

  virtual void connect(MemberIndex at, SessionId session) = 0;
  virtual void on_disconnect() = 0;
  // Receives data from its node. `catalog`: of its session's shard. `disc_seen_at`: see ClusterChecks::on_committed().
  virtual void on_bytes(std::string_view bytes, const Member& server, const broker::Catalog& catalog,
                        Micros disc_seen_at) = 0;
  // Returns the data to send.
  virtual std::string take_output() = 0;
  // Does something at random, unless it waits for a reply.
  virtual void act(const Member& server) = 0;

  // Only scripted clients use these two. Other clients behave as if their socket buffers had no limit.
  bool is_read = true;       // the node reads the socket
  bool has_hung_up = false;  // the client's process has ended, and the node has not read the end of its input yet

 protected:
  SessionId session_;  // none: not connected
  MemberIndex at_ = 0;
};

}  // namespace warren::sim::multi_node
