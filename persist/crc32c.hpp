// CRC-32C (Castagnoli), the checksum of all data on disk.
#pragma once

#include <cstdint>
#include <string_view>

namespace warren::persist {

// Continues the checksum `seed` with `bytes`; seed 0 starts a new one. Checksums with a secret seed cannot be predicted
// without it. ISA-L computes it, with the CRC instructions of x86-64 and arm64 if the processor has them.
std::uint32_t crc32c(std::uint32_t seed, std::string_view bytes);

}  // namespace warren::persist
