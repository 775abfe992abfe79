// SPDX-License-Identifier: Apache-2.0
#include "node/cli/transfer_file.hpp"

#include "node/format/item_json.hpp"
#include "node/server/base/passed_files.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <array>
#include <climits>
#include <cstring>
#include <filesystem>

namespace boato {
namespace {

using TransferBuffer = std::array<char, std::size_t{128} << 10>;

Error transfer_system_error(const std::string& what) {
  return {Errc::bad_config, what + ": " + std::strerror(errno)};
}

Result<InputFile> copy_to_unnamed_file(const InputFile& pipe) {
  auto copy = open_unnamed_file({});
  if (!copy) return copy.error();
  for (TransferBuffer buffer;;) {
    pollfd readable{pipe.handle.get(), POLLIN, 0};
    ::poll(&readable, 1, -1);
    const ssize_t got = ::read(pipe.handle.get(), buffer.data(), buffer.size());
    if (got == 0) return InputFile{std::move(*copy), pipe.name};
    if (got < 0 && errno != EINTR && errno != EAGAIN)
      return transfer_system_error(pipe.name + " cannot be read");
    if (got > 0 && !write_all(copy->get(), {buffer.data(), static_cast<std::size_t>(got)}))
      return transfer_system_error("a copy of " + pipe.name + " cannot be written to $TMPDIR");
  }
}

// A reader that hangs must not keep a signal from ending the command.
Result<void> write_stdout_until_signal(std::string_view rest, const Signals& signals) {
  for (; !rest.empty(); rest.remove_prefix(std::min<std::size_t>(rest.size(), PIPE_BUF))) {
    std::array<pollfd, 2> polled{{{STDOUT_FILENO, POLLOUT, 0}, {signals.fd(), POLLIN, 0}}};
    if (::poll(polled.data(), polled.size(), -1) > 0 && polled[1].revents != 0) return Errc::closed;
    if (!write_all(STDOUT_FILENO, rest.substr(0, PIPE_BUF)))
      return transfer_system_error("stdout cannot be written");
  }
  return {};
}

}  // namespace

Result<InputFile> open_transfer_input(TransferKind kind, const std::string& path) {
  const bool is_stdin = path == "-";
  if (std::error_code error; !is_stdin && !std::filesystem::is_fifo(path, error))
    return InputFile::open(kind, path);
  InputFile input{FileHandle{is_stdin ? ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                      : ::open(path.c_str(), O_RDONLY | O_CLOEXEC)},
                  is_stdin ? "stdin" : path};
  struct stat status {};
  if (!input.handle || ::fstat(input.handle.get(), &status) != 0)
    return transfer_system_error(input.name + " cannot be read");
  if (S_ISCHR(status.st_mode)) return Error{Errc::bad_config, "stdin must be a file or a pipe"};
  if (S_ISREG(status.st_mode) && ::lseek(input.handle.get(), 0, SEEK_CUR) == 0) return input;
  return copy_to_unnamed_file(input);
}

Result<void> TransferFile::open_input(TransferKind kind, const std::string& path) {
  auto input = open_transfer_input(kind, path);
  if (!input) return input.error();
  name_ = input->name;
  for_node_.push_back(std::move(input->handle));
  return {};
}

Result<void> TransferFile::open_output(TransferKind kind, const std::string& path) {
  name_ = path;
  if (path != "-") {
    auto output = OutputFile::open(kind, path);
    if (!output) return output.error();
    output_ = std::move(*output);
  } else if (::isatty(STDOUT_FILENO) != 0) {
    return Error{Errc::bad_config, "stdout is a terminal: redirect it, or name a file"};
  }
  auto spool = open_unnamed_file(output_ ? output_->folder() : "");
  if (!spool) return spool.error();
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return transfer_system_error("a socket cannot be created");
  from_node_ = FileHandle{ends[0]};
  for_node_.emplace_back(ends[1]);
  for_node_.push_back(std::move(*spool));
  return {};
}

Result<void> TransferFile::copy_some(const Signals& signals) {
  TransferBuffer buffer;
  const ssize_t got = ::read(from_node_.get(), buffer.data(), buffer.size());
  if (got < 0)
    return errno == EINTR ? Result<void>{} : transfer_system_error("the node's data cannot be read");
  if (got == 0) from_node_.close();
  const std::string_view some{buffer.data(), static_cast<std::size_t>(got)};
  return output_ ? output_->sink()(some) : write_stdout_until_signal(some, signals);
}

// The node bounds each step, so the whole needs no timeout.
Result<Json> TransferFile::transfer(Client& client, const Signals& signals, Json request,
                                    const std::function<void(const Json&)>& on_item) {
  const Error stopped{Errc::closed, "the node has stopped"};
  std::vector<int> descriptors(for_node_.size());
  std::ranges::transform(for_node_, descriptors.begin(), &FileHandle::get);
  if (!PassedFiles::send(client.socket(), descriptors)) return stopped;
  for_node_.clear();
  request.erase("file");
  request["passed"] = name_;
  client.request(std::move(request));
  Json last;
  while (last.is_null() || from_node_) {
    const Client::Wake wake = client.wait(ClientTime::max(), from_node_.get());
    if (wake == Client::Wake::closed || wake == Client::Wake::signal) return stopped;
    if (wake == Client::Wake::input)
      if (const auto copied = copy_some(signals); !copied) return copied.error();
    while (auto answer = client.take()) {
      if (!answer->item.is_object()) continue;
      if (answer->item.value("t", "") == "error") return error_of(answer->item);
      if (answer->done)
        last = std::move(answer->item);
      else
        on_item(answer->item);
    }
  }
  return last;
}

}  // namespace boato
