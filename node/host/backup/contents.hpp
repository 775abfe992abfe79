// SPDX-License-Identifier: Apache-2.0
// The index of a backup whose records and digest were checked.
#pragma once

#include "node/host/backup/job.hpp"

#include <map>

namespace boato::backup {

// Of the events of a topic, or the messages of a queue.
struct Volume {
  std::uint64_t count = 0, bytes = 0, largest_payload = 0, newest_us = 0;
};

struct TopicContents {
  Declaration declaration;
  std::map<std::string, Contract, std::less<>> members;  // the declared topics in its domain
  Extent section, last_values;
  Volume events;
  std::uint64_t first_number = 0, last_number = 0, cursors = 0;  // `first_number` is 0 without an event
  std::uint64_t purged = 0;
};

struct QueueContents {
  std::optional<Declaration> declaration;  // none: only other queues have messages for it
  Volume messages;
};

struct Contents {
  std::vector<std::string> rules;
  std::map<std::string, TopicContents, std::less<>> topics;
  std::map<std::string, QueueContents, std::less<>> queues;
  std::vector<Extent> messages;
  Summary summary;
  Digest digest;

  // It calls `on_progress` for each record. Errors: bad_config, and those of `on_progress`.
  [[nodiscard]] static Result<Contents> read(const InputFile& file,
                                             const std::function<Result<void>()>& on_progress);
};

}  // namespace boato::backup
