#include "persist/wal/quarantine.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.hpp"

namespace warren::persist {
namespace {

constexpr std::uint64_t kStepBytes = 1 << 20;

IoResult copy(File& from, std::uint64_t offset, std::uint64_t bytes, File& to) {
  ByteBuffer step;
  for (std::uint64_t done = 0; done < bytes;) {
    step.clear();
    const std::uint64_t wanted = std::min(kStepBytes, bytes - done);
    const auto got = from.read(offset + done, step.extend(wanted), wanted);
    if (!got) return got.error();
    if (*got == 0) break;
    step.truncate(*got);
    if (IoResult outcome = to.write(done, step.view()); !outcome) return outcome;
    done += *got;
  }
  return to.sync();
}

}  // namespace

IoResult quarantine_bytes(Directory& directory, std::string_view file, std::uint64_t offset, std::uint64_t bytes,
                          const std::string& name) {
  if (directory.open(name)) return Done{};
  auto from = directory.open(file);
  if (!from) return std::move(from.error());
  auto to = directory.create(name, bytes);
  if (!to) return std::move(to.error());
  IoResult outcome = copy(**from, offset, bytes, **to);
  if (!outcome) (void)directory.remove(name);
  return outcome;
}

std::string quarantine(Directory& directory, std::uint32_t shard, const WalCorruption& damage) {
  std::string text = fmt::format("wal: shard {}: {} corrupt bytes at LSN {} ", shard, damage.end_lsn - damage.first_lsn,
                                 damage.first_lsn);
  if (damage.file.empty()) return text + "(file missing)";
  text += fmt::format("(file {}, offset {})", damage.file, damage.offset);
  const std::string name = fmt::format("damaged-{}-{}", shard, damage.first_lsn);
  const IoResult saved =
      quarantine_bytes(directory, damage.file, damage.offset, damage.end_lsn - damage.first_lsn, name);
  return text + (saved ? fmt::format("; copied to {}", name) : fmt::format("; not copied: {}", saved.error().message));
}

}  // namespace warren::persist
