// SPDX-License-Identifier: Apache-2.0
#include "node/cli/job_pool.hpp"

#include "node/cli/payload_source.hpp"
#include "node/util/text.hpp"

#include <spawn.h>

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <sstream>

namespace boato {
namespace {

bool is_executable(const std::string& path) {
  struct stat facts {};
  return ::stat(path.c_str(), &facts) == 0 && S_ISREG(facts.st_mode) && ::access(path.c_str(), X_OK) == 0;
}

// The program gets the default signal mask and dispositions. Returns an errno value.
int spawn_job(pid_t& pid, std::vector<std::string>& command, std::vector<std::string>& variables, int input,
              int output) {
  std::vector<char*> words, environment;
  for (std::string& word : command) words.push_back(word.data());
  for (std::string& variable : variables) environment.push_back(variable.data());
  const auto is_replaced = [&](std::string_view entry) {
    return std::ranges::any_of(variables, [&](const std::string& variable) {
      return entry.starts_with(variable.substr(0, variable.find('=') + 1));
    });
  };
  for (char** entry = environ; *entry != nullptr; ++entry)
    if (!is_replaced(*entry)) environment.push_back(*entry);
  words.push_back(nullptr);
  environment.push_back(nullptr);

  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  ::posix_spawnattr_setsigmask(&attributes, &signals);
  sigaddset(&signals, SIGPIPE);
  sigaddset(&signals, SIGXFSZ);
  ::posix_spawnattr_setsigdefault(&attributes, &signals);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  const int error =
      ::posix_spawnp(&pid, words.front(), &files, &attributes, words.data(), environment.data());
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  return error;
}

}  // namespace

JobPool::~JobPool() {
  for (const auto& [id, job] : jobs_) ::kill(job.pid, SIGTERM);
}

Result<void> JobPool::check_command() const {
  const std::string& program = command_.front();
  if (program.find('/') != std::string::npos) {
    if (is_executable(program)) return {};
    return Error{Errc::bad_config, "'" + printable(program) + "' is not an executable file"};
  }
  const char* path = std::getenv("PATH");
  std::istringstream folders{path != nullptr ? path : "/bin:/usr/bin"};
  for (std::string folder; std::getline(folders, folder, ':');)
    if (is_executable((folder.empty() ? "." : folder) + '/' + program)) return {};
  return Error{Errc::bad_config, "there is no program '" + printable(program) +
                                     "' in PATH; for a shell command, use: sh -c '...'"};
}

// The input is a file in memory, so a program that does not read it blocks nobody.
Result<void> JobPool::start(std::int64_t id, std::string_view input, std::vector<std::string> variables) {
  const auto failure = [&](int error) {
    return Error{Errc::internal, "cannot run " + command_.front() + ": " + std::strerror(error)};
  };
  const FileHandle file{::memfd_create("request", MFD_CLOEXEC)};
  std::array<int, 2> ends{};
  if (!file || !write_all(file.get(), input) || ::lseek(file.get(), 0, SEEK_SET) != 0 ||
      ::pipe2(ends.data(), O_CLOEXEC) != 0)
    return failure(errno);
  Job job{0, FileHandle{ends[0]}};
  const FileHandle output{ends[1]};
  if (!readable_.add(job.pipe.get(), id)) return failure(errno);
  if (const int error = spawn_job(job.pid, command_, variables, file.get(), output.get()); error != 0)
    return failure(error);
  jobs_.emplace(id, std::move(job));
  return {};
}

void JobPool::read_output(Job& job) const {
  std::array<char, 65536> buffer;
  const ssize_t got = ::read(job.pipe.get(), buffer.data(), buffer.size());
  if (got < 0 && errno == EINTR) return;
  if (got > 0) job.output.append(buffer.data(), static_cast<std::size_t>(got));
  const bool too_long = job.output.size() > PayloadSource::payload_bytes_max;
  if (got > 0 && !too_long) return;
  if (too_long) ::kill(job.pid, SIGKILL);
  readable_.remove(job.pipe.get());
  job.pipe.close();
}

std::optional<Result<std::string>> JobPool::reap(Job& job) const {
  int status = 0;
  if (job.pipe || ::waitpid(job.pid, &status, WNOHANG) == 0) return std::nullopt;
  const std::string& program = command_.front();
  if (job.output.size() > PayloadSource::payload_bytes_max)
    return Error{Errc::too_large, program + " wrote more than 16 MiB"};
  if (WIFSIGNALED(status))
    return Error{Errc::not_allowed, program + " was ended by signal " + std::to_string(WTERMSIG(status))};
  if (WEXITSTATUS(status) != 0)
    return Error{Errc::not_allowed, program + " exited with code " + std::to_string(WEXITSTATUS(status))};
  return std::move(job.output);
}

std::vector<JobPool::Finished> JobPool::collect() {
  for (const std::int64_t id : readable_.ready()) read_output(jobs_.at(id));
  std::vector<Finished> finished;
  for (auto at = jobs_.begin(); at != jobs_.end();) {
    auto output = reap(at->second);
    if (output) finished.push_back({at->first, std::move(*output)});
    at = output ? jobs_.erase(at) : std::next(at);
  }
  return finished;
}

}  // namespace boato
