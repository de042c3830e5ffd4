// Three brokers in memory that run their links. They reach each other as amqp://a, amqp://b and amqp://c.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "shovel/links/headers.hpp"
#include "tests/sim/cluster/links/pipes.hpp"

namespace warren::shovel::testing {

using sim::multi_node::LinkHost;
using sim::multi_node::PipePtr;

inline std::string encoded(const amqp::Properties& properties) {
  Delivered holder;
  set_properties(holder, properties);
  return holder.new_properties;
}

struct LinkedBrokers {
  struct Broker : sim::multi_node::LoneBroker {
    Broker(LinkedBrokers& all, const std::string& name)
        : LoneBroker(name, all.now),
          host(shard(), 1,
               {[this, &all](const PipePtr& pipe, const Connect& wanted) {
                  Broker& to = wanted.uri.host == "a" ? all.a : wanted.uri.host == "b" ? all.b : all.c;
                  if (wanted.uri.is_local()) return accept(pipe, wanted.client);
                  if (to.is_reachable) to.accept(pipe);
                },
                [this](broker::Command command) { apply(std::move(command)); }, [](const std::string&) {}}) {}

    void set(std::string_view component, std::string name, std::string value, std::uint64_t id = 1) {
      apply(broker::SetParameter{.vhost = "/",
                                 .component = std::string(component),
                                 .name = std::move(name),
                                 .value = std::move(value),
                                 .id = id});
    }
    void declare(std::string_view queue, amqp::Table arguments = {}) {
      call(amqp::QueueDeclare{.queue = queue, .durable = true, .arguments = std::move(arguments)});
    }
    // Each character becomes a message.
    void fill(std::string_view queue, std::string_view letters) {
      for (const char& letter : letters) publish("", queue, {&letter, 1});
    }
    // Empties the queue into `received`, and returns the joined bodies.
    std::string take(std::string_view queue) {
      received.clear();
      call(amqp::BasicConsume{.queue = queue, .consumer_tag = "take", .no_ack = true});
      call(amqp::BasicCancel{"take"});
      return bodies();
    }
    std::string bodies() const {
      std::string joined;
      for (const Delivered& one : received) joined += one.message->body();
      return joined;
    }
    // Breaks the connections of all links, dropping the data in flight.
    void cut(bool silently = false) {
      for (const PipePtr& pipe : std::span(pipes()).subspan(1)) {
        pipe->to_broker = pipe->to_client = {};
        (silently ? pipe->is_unresponsive : pipe->is_abandoned) = true;
      }
    }
    std::vector<LinkStatus> links() const {
      std::vector<LinkStatus> all;
      host.for_each([&](const LinkStatus& status, const Link*, const Plan&) { all.push_back(status); });
      return all;
    }
    bool reports(std::string_view text) const { return links().at(0).reason.find(text) != std::string::npos; }

    LinkHost host;
    bool is_reachable = true;
  };

  static constexpr Instant kTurn_ms = 20;

  void pass(Instant time_ms = 2000) {
    for (const Instant end = now.instant_ms + time_ms; now.instant_ms < end; now.instant_ms += kTurn_ms)
      for (Broker* one : {&a, &b, &c}) {
        one->turn();
        one->host.turn(now);
      }
  }

  Now now{1000, 1'700'000'000};
  Broker a{*this, "a"};
  Broker b{*this, "b"};
  Broker c{*this, "c"};
};

}  // namespace warren::shovel::testing
