// Fuzzes the frame reader. Split input gives the same frames as whole input, encoding the frames gives the input again,
// and content is never longer than announced.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "amqp/assembler.hpp"
#include "amqp/frame_reader.hpp"
#include "amqp/methods/basic.hpp"
#include "base/check.hpp"
#include "base/rng.hpp"

using namespace warren;
using namespace warren::amqp;

namespace {

constexpr std::uint32_t kFrameMaxima[] = {0, 8, 64, 4096, 8192, 131072};
constexpr std::size_t kPieceBytesMax = 40;
// The first octets of an input select frame-max and the seed for splitting.
constexpr std::size_t kSelectorBytes = 2;

// Assembles the content of one channel, as a session does.
class ContentChecker {
 public:
  void on_frame(const Frame& frame) {
    if (failed_) return;
    if (!is_well_placed(frame)) {
      WARREN_CHECK(!misplaced_frame(frame).text.empty(), "a misplaced frame is explained");
      return;
    }
    switch (static_cast<FrameType>(frame.type)) {
      case FrameType::method:
        if (!check_step(assembler_.method())) return;
        if (frame.payload.substr(0, kMethodHeadBytes) == std::string_view("\0\x3c\0\x28", kMethodHeadBytes))
          assembler_.begin(BasicPublish::id);
        return;
      case FrameType::header: {
        ContentHeader header;
        if (!check_step(assembler_.header(frame.payload, header))) return;
        announced_ = header.body_bytes;
        seen_ = 0;
        return;
      }
      case FrameType::body:
        if (!check_step(assembler_.body(frame.payload, frame.last))) return;
        seen_ += frame.payload.size();
        WARREN_CHECK(assembler_.idle() ? seen_ == announced_ : seen_ <= announced_, "a body is what was announced");
        return;
      case FrameType::heartbeat: return;
    }
  }

 private:
  bool check_step(ContentAssembler::Step step) {
    failed_ = step == ContentAssembler::Step::error;
    if (failed_) WARREN_CHECK(!assembler_.error().text.empty(), "an error is explained");
    return !failed_;
  }

  ContentAssembler assembler_;
  std::uint64_t announced_ = 0;
  std::uint64_t seen_ = 0;
  bool failed_ = false;
};

struct ReadResult {
  std::string frames;   // the complete frames, encoded again
  std::string partial;  // the received part of an unfinished body frame
  std::string error;
};

class Reader {
 public:
  explicit Reader(std::uint32_t frame_max) { reader_.set_frame_max(frame_max); }

  // Copies each piece to its own memory, so that the sanitizers find reads outside it.
  void feed(std::string_view piece) {
    const auto own = std::make_unique<char[]>(piece.size());
    std::copy(piece.begin(), piece.end(), own.get());
    reader_.feed({own.get(), piece.size()});
    Frame frame;
    FrameReader::ReadStatus next;
    while ((next = reader_.next(frame)) == FrameReader::ReadStatus::frame) on_frame(frame);
    if (next == FrameReader::ReadStatus::error) result_.error = reader_.error();
    fed_bytes_ += piece.size();
    WARREN_CHECK(reader_.buffered_bytes() <= fed_bytes_, "no more is kept than has come");
  }

  ReadResult take_result() {
    if (!result_.error.empty())
      result_.partial.clear();  // the length of the part returned before the error depends on the split
    return std::move(result_);
  }

 private:
  void on_frame(const Frame& frame) {
    WARREN_CHECK(frame.first == !in_frame_, "a frame begins where the one before has ended");
    WARREN_CHECK((frame.first && frame.last) || frame.is(FrameType::body), "only bodies come in parts");
    content_.on_frame(frame);
    result_.partial += frame.payload;
    in_frame_ = !frame.last;
    if (in_frame_) return;
    char head[kFrameHeadBytes];
    write_frame_head(head, static_cast<FrameType>(frame.type), frame.channel,
                     static_cast<std::uint32_t>(result_.partial.size()));
    result_.frames.append(head, sizeof head).append(result_.partial) += kFrameEnd;
    result_.partial.clear();
  }

  FrameReader reader_;
  ContentChecker content_;
  ReadResult result_;
  std::size_t fed_bytes_ = 0;
  bool in_frame_ = false;
};

ReadResult read_whole(std::string_view input, std::uint32_t frame_max) {
  Reader reader(frame_max);
  reader.feed(input);
  return reader.take_result();
}

ReadResult read_in_pieces(std::string_view input, std::uint32_t frame_max, std::uint64_t seed) {
  Reader reader(frame_max);
  Rng rng(seed);
  while (!input.empty()) {
    const std::string_view piece = input.substr(0, 1 + rng.below(kPieceBytesMax));
    reader.feed(piece);
    input.remove_prefix(piece.size());
  }
  return reader.take_result();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < kSelectorBytes) return 0;
  const std::uint32_t frame_max = kFrameMaxima[data[0] % std::size(kFrameMaxima)];
  const std::string_view input(reinterpret_cast<const char*>(data) + kSelectorBytes, size - kSelectorBytes);
  const ReadResult whole = read_whole(input, frame_max);
  const ReadResult pieces = read_in_pieces(input, frame_max, data[1]);
  WARREN_CHECK(whole.frames == pieces.frames, "frames do not depend on the cuts");
  WARREN_CHECK(whole.partial == pieces.partial, "a body in parts does not depend on the cuts");
  WARREN_CHECK(whole.error == pieces.error, "errors do not depend on the cuts");
  WARREN_CHECK(input.starts_with(whole.frames), "frames written again are the bytes they came from");
  return 0;
}
