// SPDX-License-Identifier: Apache-2.0
// Runs one program for each request of `boato reply`: the payload on stdin, the answer on stdout. The caller
// must watch SIGCHLD with Signals, and call collect() when it comes or fd() is readable.
#pragma once

#include <boato/result.hpp>

#include "node/server/base/ready_set.hpp"
#include "node/util/file_handle.hpp"

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace boato {

class JobPool {
 public:
  struct Finished {
    std::int64_t id = 0;
    Result<std::string> output;  // an error if the program did not exit with code 0
  };

  explicit JobPool(std::vector<std::string> command) : command_{std::move(command)} {}
  ~JobPool();  // sends SIGTERM to the programs that still run
  JobPool(const JobPool&) = delete;
  JobPool& operator=(const JobPool&) = delete;

  // Errors: bad_config (the program is not an executable file).
  [[nodiscard]] Result<void> check_command() const;
  // `variables` are added to the environment, as NAME=VALUE.
  Result<void> start(std::int64_t id, std::string_view input, std::vector<std::string> variables);
  [[nodiscard]] std::vector<Finished> collect();
  [[nodiscard]] std::size_t size() const { return jobs_.size(); }
  [[nodiscard]] int fd() const { return readable_.fd(); }

 private:
  struct Job {
    pid_t pid = 0;
    FileHandle pipe;  // closed at the end of the output
    std::string output{};
  };

  void read_output(Job& job) const;
  // Empty while the program runs.
  [[nodiscard]] std::optional<Result<std::string>> reap(Job& job) const;

  std::vector<std::string> command_;
  std::map<std::int64_t, Job> jobs_;
  ReadySet readable_;
};

}  // namespace boato
