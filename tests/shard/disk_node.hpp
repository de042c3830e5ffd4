// A node with a disk in one thread: shards with their WALs in an in-memory directory, and an in-memory store. Clients
// send and receive strings. It can lose its power and restart.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "amqp/frame_reader.hpp"
#include "amqp/frame_writer.hpp"
#include "amqp/methods.hpp"
#include "base/password.hpp"
#include "persist/wal/writer.hpp"
#include "shard/shard.hpp"
#include "shard/storage/recovery.hpp"
#include "shard/storage/run_store_job.hpp"
#include "tests/broker/session/method_reader.hpp"
#include "tests/persist/memory_directory.hpp"
#include "tests/persist/memory_store.hpp"

namespace warren::shard::testing {

inline constexpr Thresholds kSmallMemory{.ready_bytes = 20'000, .unacked_bytes = 20'000};

inline StorageSettings small_storage() {
  StorageSettings settings;
  settings.enabled = true;
  settings.chunk_bytes = 2'000;
  settings.job_bytes = 10'000;
  settings.segments_kept = 1;
  return settings;
}

class DiskNode {
 public:
  explicit DiskNode(ShardIndex shards = 1, const StorageSettings& storage = small_storage(),
                    const Thresholds& thresholds = kSmallMemory)
      : storage_(storage), thresholds_(thresholds) {
    start(shards);
  }

  persist::MemoryDirectory directory;
  persist::MemoryStore store;
  std::vector<std::string> log;  // without the lines about clients
  raft::SnapshotBytes snapshot;  // the last response to TakeSnapshot

  Shard& shard(ShardIndex index) { return *shards_[index].shard; }
  std::size_t queue_count() const {
    std::size_t all = 0;
    for (const HostedShard& host : shards_) all += host.shard->queue_count();
    return all;
  }

  // Loses all that is not on the disk, then restarts.
  void restart(ShardIndex shards) {
    shards_.clear();
    batches_.clear();
    output_.clear();
    syncs_left_ = kUnlimited;
    directory.lose_power();
    start(shards);
  }

  void step(ShardIndex index, ShardInput input) {
    run_input(index, std::move(input));
    run_until_idle();
  }
  void advance(std::int64_t ms) {
    now_.instant_ms += ms;
    now_.wall_s += ms / 1000;
    for (ShardIndex index = 0; index < shards_.size(); ++index) step(index, Tick{});
  }
  void step_wall_clock(WallSeconds seconds) { now_.wall_s += seconds; }
  // While fsyncs are held, nothing becomes durable.
  void hold_syncs(bool hold) {
    holding_syncs_ = hold;
    run_until_idle();
  }
  // This many fsyncs of shard 0's WAL finish; a further one never does, until the node restarts.
  void limit_syncs(int count) { syncs_left_ = count; }
  // While the store is held, it runs no job and answers no read.
  void hold_store(bool hold) {
    holding_store_ = hold;
    run_until_idle();
  }

  // Connects a client with one open channel. Its id has its shard.
  SessionId connect(ShardIndex index) {
    const SessionId session(index * 1000ull + ++last_session_);
    step(index, ClientConnected{session, {"client", true, "127.0.0.1"}});
    ByteBuffer bytes;
    bytes.append(amqp::kProtocolHeader);
    using broker::session::testing::append_method_text;
    append_method_text(bytes, 0, "connection.start-ok mechanism='PLAIN' response='\\x00guest\\x00guest'");
    append_method_text(bytes, 0, "connection.tune-ok channel-max=10 frame-max=131072");
    append_method_text(bytes, 0, "connection.open virtual-host='/'");
    append_method_text(bytes, 1, "channel.open");
    step(index, ClientBytes{session, bytes.view()});
    take_output(session);
    return session;
  }
  void send(SessionId session, std::string_view method) {
    ByteBuffer bytes;
    REQUIRE(broker::session::testing::append_method_text(bytes, 1, method));
    step(shard_of(session), ClientBytes{session, bytes.view()});
  }
  void publish(SessionId session, std::string_view queue, std::string_view body, bool persistent = true) {
    ByteBuffer bytes;
    broker::session::testing::append_method_text(bytes, 1, "basic.publish routing-key='" + std::string(queue) + "'");
    // Only the delivery mode.
    const std::string_view properties = persistent ? std::string_view("\x10\x00\x02", 3) : std::string_view("\0\0", 2);
    amqp::append_content_header_frame(bytes, 1, body.size(), properties);
    amqp::append_body_frame(bytes, 1, body);
    step(shard_of(session), ClientBytes{session, bytes.view()});
  }
  // Whether the node reads from the client's socket.
  bool is_read(SessionId session) const { return !unread_.contains(session); }
  // Returns what a client was sent: names of methods, and bodies in quotes.
  std::string take_output(SessionId session) {
    std::string text;
    for (std::string& word : std::exchange(output_[session], {})) text += (text.empty() ? "" : " ") + word;
    return text;
  }
  // Gets all messages of a queue, as "a b*": redelivered ones have a star.
  std::string get_all(SessionId session, std::string_view queue) {
    std::string all;
    while (true) {
      send(session, "basic.get queue='" + std::string(queue) + "' no-ack=1");
      const std::string text = take_output(session);
      if (text.find('\'') == std::string::npos) return all;
      const bool redelivered = text.starts_with("basic.get-ok*");
      const std::size_t begin = text.find('\'') + 1;
      all += (all.empty() ? "" : " ") + text.substr(begin, text.size() - begin - 1) + (redelivered ? "*" : "");
    }
  }

 private:
  struct HostedShard {
    std::unique_ptr<Shard> shard;
    std::optional<persist::WalWriter> wal;
    std::deque<std::pair<WriteNumber, std::uint64_t>> pending_writes;
    WriteNumber last_write = 0;
    std::deque<StoreJob> jobs;
    std::deque<broker::ChunkRequest> loads;
  };

  static ShardIndex shard_of(SessionId session) { return static_cast<ShardIndex>(session.value / 1000); }

  void start(ShardIndex shards) {
    Result<RecoveredNode, persist::IoError> recovered = recover(directory, store, shards, storage_, now_);
    REQUIRE(recovered.ok());
    for (std::string& line : recovered->log) log.push_back(std::move(line));
    shards_.resize(shards);
    ++incarnation_;
    for (ShardIndex index = 0; index < shards; ++index) {
      RecoveredShard& part = recovered->shards[index];
      persist::WalSettings journal;
      journal.shard = index;
      journal.segment_bytes = std::max<std::uint64_t>(storage_.segment_bytes, 8192);
      Result<persist::WalWriter, persist::IoError> writer =
          persist::WalWriter::open(directory, journal, std::move(part.tail));
      REQUIRE(writer.ok());
      shards_[index].wal.emplace(std::move(*writer));
      ShardSettings settings;
      settings.shard = index;
      settings.shards = shards;
      settings.memory_high_watermark_bytes = 1 << 30;
      settings.identity.incarnation = incarnation_;
      settings.catalog_image = recovered->catalog_image;
      if (index == kControllerShard) settings.raft_state = recovered->raft_state;
      settings.initial_commands = broker::default_definitions(hash_password("guest", 1));
      settings.storage = storage_;
      settings.thresholds = thresholds_;
      settings.queues = std::move(part.queues);
      settings.bodies = std::move(part.bodies);
      settings.wal = std::move(part.wal);
      shards_[index].shard = std::make_unique<Shard>(std::move(settings));
    }
    for (ShardIndex index = 0; index < shards; ++index) step(index, Tick{});
  }

  void run_input(ShardIndex index, ShardInput input) {
    ShardEffects effects;
    shards_[index].shard->step(std::move(input), now_, effects);
    HostedShard& host = shards_[index];
    for (SplicedBytes& write : effects.wal_writes) {
      const persist::AppendResult result = host.wal->append(std::move(write));
      host.pending_writes.emplace_back(++host.last_write, result.location.lsn);
      if (!result.new_segment) continue;
      run_input(index,
                WalSegmentStarted{result.location.segment, host.wal->recovery_start(result.location.segment).lsn});
    }
    if (effects.free_before_segment != 0) host.wal->recycle_before(effects.free_before_segment);
    for (StoreJob& job : effects.jobs) host.jobs.push_back(std::move(job));
    for (const broker::ChunkRequest& load : effects.loads) host.loads.push_back(load);
    if (effects.snapshot) snapshot = effects.snapshot;
    for (SendToShard& post : effects.shard_batches) batches_.push_back(std::move(post));
    for (LogLine& line : effects.log)
      if (line.category != LogCategory::connection && line.category != LogCategory::channel)
        log.push_back(std::move(line.text));
    for (const SetReading& reading : effects.readings) {
      if (reading.on)
        unread_.erase(reading.session);
      else
        unread_.insert(reading.session);
    }
    for (WriteSocket& write : effects.writes) {
      record_output(write);
      run_input(index, ClientBytesSent{write.session, write.output.size(), std::move(write.output)});
    }
  }

  // Delivers batches and runs disk and store until nothing is left to do.
  void run_until_idle() {
    for (bool again = true; std::exchange(again, false);) {
      while (!batches_.empty()) {
        SendToShard post = std::move(batches_.front());
        batches_.pop_front();
        run_input(post.to, BatchReceived{std::move(post.batch)});
        again = true;
      }
      for (ShardIndex index = 0; index < shards_.size(); ++index) again |= sync(index) || run_store(index);
    }
  }
  bool sync(ShardIndex index) {
    HostedShard& host = shards_[index];
    const bool limited = index == 0 && syncs_left_ != kUnlimited;
    if (holding_syncs_ || (limited && syncs_left_ == 0) || !host.wal->has_unsynced()) return false;
    if (limited) --syncs_left_;
    persist::SyncTask work = host.wal->begin_sync();
    persist::IoResult outcome = work.run();
    host.wal->finish_sync(std::move(work), std::move(outcome));
    WalDurable durable;
    for (; !host.pending_writes.empty() && host.pending_writes.front().second <= host.wal->durable_lsn();
         host.pending_writes.pop_front())
      durable.write = host.pending_writes.front().first;
    if (durable.write != 0) run_input(index, std::move(durable));
    return durable.write != 0;
  }
  bool run_store(ShardIndex index) {
    HostedShard& host = shards_[index];
    if (holding_store_) return false;
    if (!host.jobs.empty()) {
      StoreJobDone done{std::move(host.jobs.front()), {}};
      host.jobs.pop_front();
      if (persist::IoResult outcome = run_store_job(done.job, store); !outcome) done.error = outcome.error();
      run_input(index, std::move(done));
      return true;
    }
    if (host.loads.empty()) return false;
    const broker::ChunkRequest load = host.loads.front();
    host.loads.pop_front();
    run_input(index, read_chunk(load, store));
    return true;
  }

  void record_output(const WriteSocket& write) {
    amqp::FrameReader reader;
    reader.set_frame_max(0);
    std::string bytes;
    write.output.for_each_piece([&](std::string_view piece) {
      bytes.append(piece);
      return true;
    });
    reader.feed(bytes);
    amqp::Frame frame;
    while (reader.next(frame) == amqp::FrameReader::ReadStatus::frame) {
      std::vector<std::string>& words = output_[write.session];
      if (frame.is(amqp::FrameType::method)) {
        words.emplace_back(amqp::method_name(amqp::method_id(frame.payload)));
        // Method id (4 bytes), delivery tag (8), then the flag.
        if (words.back() == "basic.get-ok" && frame.payload[12] != 0) words.back() += '*';
      }
      if (frame.is(amqp::FrameType::body)) words.push_back("'" + std::string(frame.payload) + "'");
    }
  }

  StorageSettings storage_;
  Thresholds thresholds_;
  Now now_{1000, 1'700'000'000};
  std::vector<HostedShard> shards_;
  std::deque<SendToShard> batches_;
  std::uint64_t incarnation_ = 0;
  static constexpr int kUnlimited = -1;
  bool holding_syncs_ = false;
  int syncs_left_ = kUnlimited;
  bool holding_store_ = false;
  std::map<SessionId, std::vector<std::string>> output_;
  std::set<SessionId> unread_;
  std::uint64_t last_session_ = 0;
};

}  // namespace warren::shard::testing
