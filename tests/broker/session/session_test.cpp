#include "broker/session/session.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <string>

#include "amqp/frame_writer.hpp"
#include "base/limits.hpp"
#include "tests/broker/session/method_reader.hpp"
#include "tests/broker/session/transcript.hpp"
#include "tests/source_directory.hpp"

namespace warren::session_test {

using namespace warren::broker;
using namespace warren::broker::session;
using namespace warren::broker::session::testing;

namespace {

// The bytes of a client until its channel 1 is open. It logs in with this response.
ByteBuffer opening(const std::string& response) {
  ByteBuffer bytes;
  bytes.append(amqp::kProtocolHeader);
  append_method_text(bytes, 0, "connection.start-ok mechanism='PLAIN' response='" + response + "' locale='en_US'");
  append_method_text(bytes, 0, "connection.tune-ok channel-max=100 frame-max=131072 heartbeat=0");
  append_method_text(bytes, 0, "connection.open virtual-host='/'");
  append_method_text(bytes, 1, "channel.open");
  return bytes;
}

// Whether a memory alarm blocks a publish of this client, who logs in with this response.
bool is_blocked_by_alarm(const ClientAddress& client, const std::string& response) {
  SessionFixture fixture;
  Session session(kSelf, client, fixture.settings, fixture.now);
  fixture.context.alarms = kMemoryAlarm;
  ByteBuffer bytes = opening(response);
  append_method_text(bytes, 1, "basic.publish routing-key='q'");
  session.receive(bytes.view(), fixture.context);
  REQUIRE(session.running());
  return session.blocked();
}

}  // namespace

TEST_CASE("sessions react as the transcripts expect") {
  int transcripts = 0;
  for (const auto& entry : std::filesystem::directory_iterator(warren::source_path("tests/scenarios/session"))) {
    if (entry.path().extension() != ".txt") continue;
    ++transcripts;
    std::ifstream file(entry.path());
    std::ostringstream text;
    text << file.rdbuf();
    const std::string transcript = text.str();
    INFO(entry.path().filename().string());
    CHECK(transcript_differences(transcript) == "");
  }
  CHECK(transcripts > 5);
}

TEST_CASE("an exception while a method runs aborts the connection, and is logged") {
  SessionFixture fixture;
  QueueDefinition queue;
  queue.vhost = fixture.catalog.find_vhost("/")->id;
  queue.name = "q";
  queue.durable = true;
  queue.owner = fixture.add_node(kNodeName);
  queue.arguments.set("x-partitions", std::int32_t{2});
  fixture.apply(DeclareQueue{queue});
  // The router calls this function for a message without a key to a partitioned queue.
  Router router(fixture.catalog, kNode, [](QueueId) -> std::size_t { throw std::length_error("too large"); });
  SessionContext context{fixture.settings,
                         fixture.catalog,
                         router,
                         fixture.rng,
                         SecureRng({}),
                         fixture.now,
                         kNoAlarm,
                         false,
                         fixture.queue_commands,
                         fixture.proposals,
                         fixture.session_messages,
                         fixture.history,
                         fixture.log};
  Session session(kSelf, {"client", true, {}}, fixture.settings, fixture.now);
  ByteBuffer bytes = opening("\\x00guest\\x00guest");
  append_method_text(bytes, 1, "basic.publish routing-key='q'");
  amqp::append_content_header_frame(bytes, 1, 0, amqp::kNoProperties);
  session.receive(bytes.view(), context);
  CHECK(session.wants_abort());
  CHECK(fixture.log.back().text.starts_with("AMQP connection client closed after an unexpected exception: too large"));
}

TEST_CASE("a transcript with a wrong expectation is reported") {
  CHECK(transcript_differences("client sends AMQP 0-9-1\n")
            .starts_with("after: client sends AMQP 0-9-1\n  done client 0 connection.start"));
  CHECK(transcript_differences("client sends AMQP 0-9-1\n  client 0 connection.start ...\n") == "");
  CHECK(transcript_differences("nonsense\n") == "after: nonsense\n  done not understood: nonsense\n");
  CHECK(transcript_differences("open\nclient 1 queue.purge quque='q'\n").find("not understood") != std::string::npos);
}

TEST_CASE("alarms block publishes of clients, but not those of operators") {
  CHECK(is_blocked_by_alarm({"client", true, {}}, "\\x00guest\\x00guest"));
  CHECK(!is_blocked_by_alarm(
      {.name = "operator", .address = {}, .internal = true, .user = access::Principal::of_operator()}, ""));
}

TEST_CASE("during a memory alarm, a client with much unread output is not read") {
  SessionFixture fixture;
  Session session(kSelf, {"client", true, {}}, fixture.settings, fixture.now);
  session.output().bytes().append(std::string(limits::kOutputInAlarmBytesMax, ' '));
  session.receive(opening("\\x00guest\\x00guest").view(), fixture.context);
  CHECK(session.wants_reading());

  fixture.context.alarms = kMemoryAlarm;
  ByteBuffer request;
  append_method_text(request, 2, "channel.open");
  session.receive(request.view(), fixture.context);
  CHECK_FALSE(session.wants_reading());

  fixture.context.alarms = kNoAlarm;
  session.update_reading(fixture.context);
  CHECK(session.wants_reading());
}

}  // namespace warren::session_test
