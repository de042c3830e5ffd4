// Damage to data that was durable. Each function returns a description, which is empty if it found nothing to damage.
#pragma once

#include <string>

#include "base/rng.hpp"
#include "tests/sim/world/disk/disk.hpp"

namespace warren::sim {

// Changes a byte of a file, zeroes a block, cuts the file short, or removes it or all files. Requires: no process runs.
std::string damage_files(Disk& disk, Rng& rng);
// Makes some or all chunks of the store unreadable.
std::string damage_chunks(Disk& disk, Rng& rng);
// Makes records of the store's index unreadable, as when both of its files are damaged. Requires: no process runs.
std::string damage_index(Disk& disk, Rng& rng);
// The index is written again after it was loaded, without those records.
void rebuild_index(Disk& disk);

}  // namespace warren::sim
