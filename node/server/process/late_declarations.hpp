// SPDX-License-Identifier: Apache-2.0
// Declares the topics of the configuration that must wait for other storage nodes, while the node already
// serves.
#pragma once

#include "node/config/config.hpp"
#include "node/server/hub/hub.hpp"
#include "node/util/log.hpp"

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace boato {

// The names of the configuration's topics in the order in which they can be declared: a domain before its
// topics, and an exception before the prefix topic above it.
[[nodiscard]] std::vector<std::string> declaration_order(const Config& config);

class LateDeclarations {
 public:
  struct Declaration {
    std::string name;
    Json fields;
  };

  // The declarations are in the order of declaration_order().
  LateDeclarations(Hub& hub, std::shared_ptr<Log> log, std::vector<Declaration> declarations);

 private:
  void run(const std::stop_token& stop);
  // False: it must be tried again.
  bool declare(const Declaration& declaration, bool warns);

  Hub& hub_;
  std::shared_ptr<Log> log_;
  std::vector<Declaration> waiting_;
  std::jthread thread_;
};

}  // namespace boato
