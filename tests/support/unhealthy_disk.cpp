// Loaded into a broker with LD_PRELOAD. If $WARREN_UNHEALTHY_DISKS has a file whose name is the id of the process, the
// number in it is the delay of each fsync in milliseconds; a negative one makes fsyncs fail. If it has a file
// "audit", the fsyncs, allocations and removals of all threads are appended to that, as "THREAD FUNCTION".
#include <dlfcn.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <string>

namespace {

std::string path_of(const std::string& name) {
  const char* directory = std::getenv("WARREN_UNHEALTHY_DISKS");
  return directory == nullptr ? "" : std::string(directory) + "/" + name;
}

int delay_ms() {
  int delay = 0;
  std::ifstream(path_of(std::to_string(::getpid()))) >> delay;
  return delay;
}

std::string thread_name() {
  char name[16] = "";
  ::pthread_getname_np(::pthread_self(), name, sizeof name);
  return name;
}

template <class... Arguments>
int call_audited(const char* function, Arguments... arguments) {
  if (const std::string audit = path_of("audit"); ::access(audit.c_str(), F_OK) == 0)
    std::ofstream(audit, std::ios::app) << thread_name() << ' ' << function << '\n';
  return reinterpret_cast<int (*)(Arguments...)>(::dlsym(RTLD_NEXT, function))(arguments...);
}

int sync_when_due(const char* function, int file) {
  // The file is read again and again, so that an fsync ends as soon as the disk is healthy.
  for (int waited_ms = 0; waited_ms < delay_ms(); ++waited_ms) ::usleep(1000);
  if (delay_ms() >= 0) return call_audited(function, file);
  errno = EIO;
  return -1;
}

}  // namespace

extern "C" int fsync(int file) { return sync_when_due("fsync", file); }
extern "C" int fdatasync(int file) { return sync_when_due("fdatasync", file); }
extern "C" int posix_fallocate64(int file, off64_t at, off64_t bytes) {
  return call_audited("posix_fallocate64", file, at, bytes);
}
extern "C" int unlinkat(int directory, const char* name, int flags) {
  return call_audited("unlinkat", directory, name, flags);
}
// The file "slow_write" delays one write of a shard.
extern "C" ssize_t pwrite64(int file, const void* bytes, size_t count, off64_t at) {
  static const auto write = reinterpret_cast<decltype(&pwrite64)>(::dlsym(RTLD_NEXT, "pwrite64"));
  if (thread_name().rfind("shard", 0) == 0 && ::unlink(path_of("slow_write").c_str()) == 0) ::sleep(1);
  return write(file, bytes, count, at);
}
// The file "bad_sector" has the inode of a file and an offset in it. Reads of that byte fail.
extern "C" ssize_t pread64(int file, void* bytes, size_t count, off64_t at) {
  static const auto read = reinterpret_cast<decltype(&pread64)>(::dlsym(RTLD_NEXT, "pread64"));
  ino_t inode = 0;
  off64_t bad = -1;
  std::ifstream(path_of("bad_sector")) >> inode >> bad;
  struct stat status {};
  if (bad < at || bad >= at + static_cast<off64_t>(count) || ::fstat(file, &status) != 0 || status.st_ino != inode)
    return read(file, bytes, count, at);
  errno = EIO;
  return -1;
}
