// SPDX-License-Identifier: Apache-2.0
// The binary frames of the control socket, which carry many events at once. docs/control.md gives their
// format.
#pragma once

#include <boato/event.hpp>
#include <boato/topic.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

enum class FrameKind : std::uint8_t { none, publish, accepted, receipts, events, tables };

inline constexpr char frame_marker = '\xc1';  // no UTF-8 text has this byte
inline constexpr std::size_t frame_head_bytes = 5;

// The size of the frame that the input begins with, head included. 0: the head is incomplete.
[[nodiscard]] std::size_t frame_size(std::string_view input);
[[nodiscard]] FrameKind frame_kind(std::string_view frame);

// One pub request for several payloads, which get the ids from `id` on.
struct PublishFrame {
  std::int64_t id = 0;
  std::string_view request;  // JSON
  std::vector<std::string_view> payloads{};
};

// The answer to `count` consecutive ids. Their events follow each other in one stream.
struct AnswerRun {
  std::int64_t id = 0;
  std::uint64_t count = 0;
  EventId first{};
  ReceiptLevel level = ReceiptLevel::accepted;
  std::optional<std::uint64_t> number{};  // of the first event; only version 2 has it
};

struct FramedEvent {
  std::string_view topic;
  EventId id;
  std::uint64_t number = 0, time_us = 0;
  std::string_view key, type, attributes, payload;
};

struct EventsFrame {
  std::int64_t subscription = 0;
  std::vector<FramedEvent> events{};
};

// Builds one frame at the end of a buffer. Nothing else may be appended to the buffer before end().
class FrameWriter {
 public:
  explicit FrameWriter(std::string& out) : out_{out} {}

  void begin_publish(std::int64_t id, std::string_view request);
  void add_payload(std::string_view payload);
  void begin_events(std::int64_t subscription);
  void add_event(const Event& event);
  // One whole frame, which an interpreted language decodes quickly. All items are events.
  void write_tables(std::int64_t subscription, std::span<const Item> events);
  void write_run(FrameKind kind, const AnswerRun& run);
  [[nodiscard]] std::size_t size() const { return begin_ ? out_.size() - *begin_ : 0; }  // 0: none is open
  void end();

 private:
  void begin();
  void add_table(std::span<const Item> events);
  template <class Write>
  void pack(std::size_t bytes_max, const Write& write);

  std::string& out_;
  std::optional<std::size_t> begin_;
};

// The results view the frame. Nothing: it is malformed, or of another kind.
[[nodiscard]] std::optional<PublishFrame> read_publish_frame(std::string_view frame);
[[nodiscard]] std::optional<AnswerRun> read_run_frame(std::string_view frame);
[[nodiscard]] std::optional<EventsFrame> read_events_frame(std::string_view frame);

}  // namespace boato
