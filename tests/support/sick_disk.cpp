// Loaded into a broker with LD_PRELOAD. If $WARREN_SICK_DISKS has a file whose name is the id of the process, the
// number in it is the delay of each sync in milliseconds; a negative one makes syncs fail.
#include <dlfcn.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <string>

namespace {

int delay_ms() {
  const char* folder = std::getenv("WARREN_SICK_DISKS");
  int delay = 0;
  if (folder != nullptr) std::ifstream(std::string(folder) + "/" + std::to_string(::getpid())) >> delay;
  return delay;
}

int sync_when_due(const char* function, int file) {
  // The file is read again and again, so that a sync ends as soon as the disk is well.
  for (int waited_ms = 0; waited_ms < delay_ms(); ++waited_ms) ::usleep(1000);
  if (delay_ms() >= 0) return reinterpret_cast<int (*)(int)>(::dlsym(RTLD_NEXT, function))(file);
  errno = EIO;
  return -1;
}

}  // namespace

extern "C" int fsync(int file) { return sync_when_due("fsync", file); }
extern "C" int fdatasync(int file) { return sync_when_due("fdatasync", file); }
