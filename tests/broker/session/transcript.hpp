// A transcript lists the inputs of a session as lines of text, and below each input the reactions of the session.
//
//   client 1 queue.purge queue='q'        the client sends a method on channel 1
//     queue q: purge                      the session sends a command to queue q
//   queue q to 1: purged 3                the queue answers
//     client 1 queue.purge-ok message-count=3
//
// Indented lines are reactions, all others are inputs; '#' begins a comment. See tests/scenarios/session/README.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/session/session.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::broker::session::testing {

class Transcript {
 public:
  // Executes an input and returns the session's reactions, or a line that says that the input is invalid.
  std::vector<std::string> run_input(std::string_view input);
  const ClientCounts& counts() const { return fixture_.context.counts; }

 private:
  bool dispatch_input(std::string_view input);
  bool on_client(std::string_view rest);
  bool on_queue(std::string_view rest, bool late = false);
  bool on_controller();
  bool on_permission(std::string_view rest);
  bool on_topic(std::string_view rest);
  bool on_node(std::string_view rest);
  bool on_definitions(std::string_view rest);
  bool on_split(std::string_view rest);
  bool on_owner_change(std::string_view rest);
  void add_mirror_policy(std::string_view rest);
  void declare_queue(std::string_view rest);
  void delete_queue(std::string_view rest);
  bool open_session(std::string_view capabilities);
  void run_turn();
  void reroute();
  void apply(const Command& command);
  void receive(std::string_view bytes) { session_.receive(bytes, fixture_.context); }

  void add_output();
  void add_frame(const amqp::Frame& frame);
  void add_queue_commands();
  void add_probes();
  void add_proposals();
  void add_line(std::string line) { lines_.push_back(std::move(line)); }
  std::string queue_name(QueueRef queue);

  SessionFixture fixture_;
  Session session_{kSelf, {"client", true, {}}, fixture_.settings, fixture_.now};
  std::vector<CatalogProposal> pending_proposals_;
  std::map<ChannelNumber, ChannelRef> channels_;  // from the last commands to queues
  std::map<QueueId, std::string> queue_names_;    // of all queues so far
  std::vector<OwnerChanged> owner_changes_;       // which the session has not received
  std::vector<ReplyConsumerCheck> probes_;        // that are not answered
  CatalogImage before_split_;
  std::vector<std::string> lines_;
  std::int64_t step_units_ = 0;  // budget of each input; 0: no limit
  bool closes_socket_ = false;
};

// Runs a transcript and returns the differences from what it expects; empty if there are none.
std::string transcript_differences(std::string_view text);

}  // namespace warren::broker::session::testing
