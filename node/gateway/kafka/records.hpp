// SPDX-License-Identifier: Apache-2.0
// Record batches of format 2.
#pragma once

#include "node/gateway/kafka/wire.hpp"

namespace boato::gateway::kafka {

inline constexpr std::size_t record_bytes_min = 7;  // in a batch

struct RecordHeader {
  std::string_view name;
  Nullable value;
};

struct Record {
  std::int64_t time = 0;  // milliseconds since 1970
  Nullable key{}, value{};
  std::string_view headers{};    // encoded, with their count; empty if there are none
  bool has_append_time = false;  // the broker has set the time
};

// Calls `f` with each header at the reader's position.
template <class F>
void each_header(Reader& in, const F& f) {
  const std::int64_t count = in.signed_varint();
  if (count < 0) in.fail();
  for (std::int64_t i = 0; i < count && in.ok(); ++i) {
    const Nullable name = in.sized(in.signed_varint());
    const Nullable value = in.sized(in.signed_varint());
    if (!name) in.fail();
    if (in.ok()) f(RecordHeader{*name, value});
  }
}
[[nodiscard]] bool are_headers(std::string_view encoded);
[[nodiscard]] std::string encode_headers(const std::vector<RecordHeader>& headers);

// Consecutive records of an idempotent producer.
struct ProducerStamp {
  std::int64_t id = -1;  // negative: the producer is not idempotent
  std::int16_t epoch = 0;
  std::int32_t sequence = 0, count = 0;
};

// It does not check the batch.
[[nodiscard]] bool is_compressed(std::string_view batch);

// Reads the one batch that a Produce request has for a partition.
class BatchReader {
 public:
  // Checks the whole batch. `bytes_max` bounds its decompressed size. The input must outlive the records.
  [[nodiscard]] Refusal open(std::string_view input, std::size_t bytes_max);
  [[nodiscard]] const ProducerStamp& stamp() const { return stamp_; }
  // The size of the largest record, with its key and headers.
  [[nodiscard]] std::size_t largest() const { return largest_; }
  [[nodiscard]] bool has_null_key() const { return has_null_key_; }
  // The lowest and the highest timestamp.
  [[nodiscard]] std::pair<std::int64_t, std::int64_t> times() const { return times_; }
  // It may be called stamp().count times.
  Record next();
  // Frees the decompressed records.
  void release() { std::string{}.swap(decompressed_); }

 private:
  std::string decompressed_;
  Reader records_{{}};
  ProducerStamp stamp_;
  std::int64_t base_time_ = 0;
  std::size_t largest_ = 0;
  bool has_null_key_ = false;
  std::pair<std::int64_t, std::int64_t> times_;
};

// Appends an uncompressed batch to a string. A batch has one append time, so each change of it begins
// another.
class BatchWriter {
 public:
  explicit BatchWriter(std::string& out) : out_{out}, begin_{out.size()} {}

  // Offsets must rise. False: the string would grow beyond `size_max`, and is unchanged.
  bool add(std::int64_t offset, const Record& record, std::size_t size_max);
  // The batch reaches at least to the offset before `end`, even without a record. Consumers continue behind
  // it.
  void finish(std::int64_t end = 0);

 private:
  std::string& out_;
  std::size_t begin_;
  std::int64_t base_offset_ = 0, base_time_ = 0, time_max_ = 0;
  std::int32_t last_delta_ = 0, count_ = 0;
  bool has_append_time_ = false;
};

}  // namespace boato::gateway::kafka
