// SPDX-License-Identifier: Apache-2.0
// What the store keeps about an outbox beside its events. docs/design/devices.md describes the formats.
#pragma once

#include "overlay/base/crypto.hpp"
#include "overlay/base/strong.hpp"
#include "overlay/wire/causes.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace boato {

// How a stream is sent to replicas that do not have its beginning, or under another identity or network.
struct StreamMove {
  Incarnation incarnation;  // in the new IDs
  Seq base;                 // The event after this one gets the number 1.
  wire::Cause follows{};    // the new ID of the last event before the stream; seq 0 if there is none
};

struct OutboxRecord {
  struct Stream {
    std::optional<Seq> acknowledged{};  // only if later events were dropped
    std::optional<StreamMove> move{};
  };
  TopicId topic;  // in which the events were accepted
  std::string name;
  TopicId destination;
  // The hash of the declaration and the identity that `acknowledged` and `move` are for. Zero in format 1.
  Digest home{};
  std::map<Incarnation, Stream> streams{};
};

[[nodiscard]] bool is_outbox_record(std::string_view stored);
[[nodiscard]] std::string encode_outbox_record(const OutboxRecord& record);
// It reads boato-outbox-1 and boato-outbox-2.
[[nodiscard]] OutboxRecord decode_outbox_record(std::string_view stored);

}  // namespace boato
