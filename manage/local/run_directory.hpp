// The run directory, where warrenctl finds the nodes of this machine: one socket and one pid file per node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace warren::manage {

// Returns "warren@" followed by the host name.
std::string default_node_name();

// The error kind with which a node answers while it is still recovering its data. warrenctl then retries.
inline constexpr const char* kStarting = "starting";

// A function with the signature of getenv().
using GetEnv = const char* (*)(const char* name);

// Returns the candidate run directories, in search order: only WARREN_RUN_DIR if it is set, otherwise /run/warren,
// $XDG_RUNTIME_DIR/warren, /tmp/warren-UID.
std::vector<std::string> run_directories(GetEnv environment);

// Whether the run directory can be trusted. Any user can create a directory in /tmp, so a run directory there must
// belong to this user and must not be writable by other users.
bool is_private(const std::string& directory);

// Returns the first candidate that is writable and exists or can be created, or an empty string if there is none.
std::string make_run_directory(const std::vector<std::string>& candidates);

// Whether the node name can be used in a file name, and its socket path fits the system's length limit.
bool is_valid_node_name(std::string_view node);
std::string socket_path(const std::string& directory, std::string_view node);
std::string pid_path(const std::string& directory, std::string_view node);
inline constexpr std::size_t kSocketPathBytesMax = 107;

// Names of the nodes with a socket in the directory, sorted.
std::vector<std::string> nodes_in(const std::string& directory);

// Records where the node keeps its data. The record outlives the process, so that commands for a stopped node find the
// directory. Errors are ignored, because operators can also name the directory.
void record_data_directory(const std::string& directory, std::string_view node, const std::string& data_dir);
// The data directories that were recorded in the run directory.
std::vector<std::string> recorded_data_directories(const std::string& directory);

// Reads a pid file. Returns nullopt if the file does not exist or contains no pid.
std::optional<std::int64_t> read_pid(const std::string& path);
// Writes the pid of this process. Returns false if that fails.
bool write_pid(const std::string& path);
// Removes the file if it contains this process's pid.
void remove_own_pid(const std::string& path);
// Whether the process is running. A zombie does not count.
bool is_process_running(std::int64_t pid);

}  // namespace warren::manage
