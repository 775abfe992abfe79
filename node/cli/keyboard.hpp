// SPDX-License-Identifier: Apache-2.0
// Reads single keys from a terminal on stdin, and restores the terminal afterwards.
#pragma once

#include <termios.h>
#include <unistd.h>

#include <optional>

namespace boato {

class Keyboard {
 public:
  // A background job must not touch the terminal.
  Keyboard() {
    termios settings{};
    if (::tcgetpgrp(STDIN_FILENO) != ::getpgrp() || ::tcgetattr(STDIN_FILENO, &settings) != 0) return;
    saved_ = settings;
    settings.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
    settings.c_cc[VMIN] = 1;
    ::tcsetattr(STDIN_FILENO, TCSANOW, &settings);
  }
  ~Keyboard() {
    if (saved_) ::tcsetattr(STDIN_FILENO, TCSANOW, &*saved_);
  }
  Keyboard(const Keyboard&) = delete;
  Keyboard& operator=(const Keyboard&) = delete;

  // -1 without a terminal.
  [[nodiscard]] int fd() const { return saved_ ? STDIN_FILENO : -1; }
  // Call it when fd() is readable. Empty: the terminal has hung up.
  [[nodiscard]] std::optional<char> take() const {
    char key = 0;
    return ::read(fd(), &key, 1) == 1 ? std::optional{key} : std::nullopt;
  }

 private:
  std::optional<termios> saved_;
};

}  // namespace boato
