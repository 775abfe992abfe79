// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/records.hpp"

#include "node/gateway/kafka/compression.hpp"

#include <isa-l/crc.h>

#include <bit>

namespace boato::gateway::kafka {
namespace {

constexpr std::size_t batch_prefix_bytes = 12;  // the base offset and the length
constexpr std::size_t batch_crc_at = 17, batch_checked_at = 21, batch_header_bytes = 61;
constexpr std::int8_t batch_format = 2;
constexpr int compression_bits = 0x07, append_time_bit = 0x08, transaction_bits = 0x30;

std::uint32_t crc32c(std::string_view data) {
  // The function only reads its argument.
  auto* first = reinterpret_cast<unsigned char*>(const_cast<char*>(data.data()));
  return ~crc32_iscsi(first, static_cast<int>(data.size()), ~0U);
}

std::uint64_t zigzag(std::int64_t value) {
  return (static_cast<std::uint64_t>(value) << 1) ^ static_cast<std::uint64_t>(value >> 63);
}

std::size_t varint_size(std::int64_t value) {
  return (static_cast<std::size_t>(std::bit_width(zigzag(value) | 1)) + 6) / 7;
}

void put_varint(std::string& out, std::int64_t value) {
  std::uint64_t rest = zigzag(value);
  for (; rest >= 0x80; rest >>= 7) out.push_back(static_cast<char>(rest | 0x80));
  out.push_back(static_cast<char>(rest));
}

std::int64_t length_of(const Nullable& value) { return value ? std::ssize(*value) : -1; }

std::size_t sized_size(const Nullable& value) {
  return varint_size(length_of(value)) + (value ? value->size() : 0);
}

void put_sized(std::string& out, const Nullable& value) {
  put_varint(out, length_of(value));
  if (value) out += *value;
}

// Clients choose the timestamps, so arithmetic on them wraps around.
std::int64_t wrapped(std::uint64_t value) { return static_cast<std::int64_t>(value); }

}  // namespace

bool are_headers(std::string_view encoded) {
  if (encoded.empty()) return true;
  Reader in{encoded};
  each_header(in, [](const RecordHeader&) {});
  return in.ok() && in.rest().empty();
}

std::string encode_headers(const std::vector<RecordHeader>& headers) {
  std::string out;
  if (!headers.empty()) put_varint(out, std::ssize(headers));
  for (const RecordHeader& header : headers) {
    put_sized(out, header.name);
    put_sized(out, header.value);
  }
  return out;
}

bool is_compressed(std::string_view batch) {
  Reader attributes{batch.substr(std::min(batch.size(), batch_checked_at))};
  return (attributes.int16() & compression_bits) != 0;
}

Refusal BatchReader::open(std::string_view input, std::size_t bytes_max) {
  Reader in{input};
  in.int64();  // base offset
  const std::size_t size = in.be<std::uint32_t>() + batch_prefix_bytes;
  in.int32();  // leader epoch
  if (in.int8() != batch_format && in.ok())
    return {Code::unsupported_for_message_format, "only record format 2 is offered"};
  if (size < batch_header_bytes || size > input.size())
    return {Code::corrupt_message, "the batch is truncated"};
  if (size < input.size())
    return {Code::invalid_record, "a request may have only one batch for each partition"};
  if (in.be<std::uint32_t>() != crc32c(input.substr(batch_checked_at)))
    return {Code::corrupt_message, "the checksum of the batch is wrong"};
  const int attributes = in.int16();
  if ((attributes & transaction_bits) != 0) return {Code::invalid_record, "transactions are not offered"};
  in.int32();  // last offset delta
  base_time_ = in.int64();
  in.int64();  // highest timestamp
  stamp_ = {in.int64(), in.int16(), in.int32(), in.int32()};
  if (stamp_.count <= 0 || (stamp_.id >= 0 && stamp_.sequence < 0))
    return {Code::invalid_record, "the batch is empty, or its sequence number is negative"};

  std::string_view records = in.rest();
  if (const auto compression = static_cast<Compression>(attributes & compression_bits);
      compression != Compression::none) {
    if (const Code code = decompress(compression, records, bytes_max, decompressed_); code != Code::none)
      return {code, "the batch cannot be decompressed into " + std::to_string(bytes_max) + " bytes"};
    records = decompressed_;
  }
  records_ = Reader{records};
  largest_ = 0;
  has_null_key_ = false;
  times_ = {INT64_MAX, INT64_MIN};
  for (std::int32_t i = 0; i < stamp_.count && records_.ok(); ++i) {
    const Record record = next();
    if (!are_headers(record.headers)) records_.fail();
    has_null_key_ = has_null_key_ || !record.key;
    if (record.time != -1)
      times_ = {std::min(times_.first, record.time), std::max(times_.second, record.time)};
    largest_ = std::max(
        largest_, record.key.value_or("").size() + record.value.value_or("").size() + record.headers.size());
  }
  if (!records_.ok() || !records_.rest().empty()) return {Code::invalid_record, "a record is malformed"};
  records_ = Reader{records};
  return {};
}

Record BatchReader::next() {
  Reader in{records_.sized(records_.signed_varint()).value_or("")};
  Record record;
  in.int8();  // attributes
  record.time =
      wrapped(static_cast<std::uint64_t>(base_time_) + static_cast<std::uint64_t>(in.signed_varint()));
  in.signed_varint();  // offset delta
  record.key = in.sized(in.signed_varint());
  record.value = in.sized(in.signed_varint());
  if (in.rest().empty()) records_.fail();
  if (in.rest() != std::string_view{"\0", 1}) record.headers = in.rest();
  return record;
}

bool BatchWriter::add(std::int64_t offset, const Record& record, std::size_t size_max) {
  if (count_ > 0 &&
      (record.has_append_time != has_append_time_ || (has_append_time_ && record.time != base_time_))) {
    finish();
    begin_ = out_.size();
    count_ = last_delta_ = 0;
  }
  if (count_ == 0) {
    base_offset_ = offset;
    has_append_time_ = record.has_append_time;
    base_time_ = time_max_ = record.time;
  }
  const std::int64_t delta = offset - base_offset_;
  const std::int64_t later =
      wrapped(static_cast<std::uint64_t>(record.time) - static_cast<std::uint64_t>(base_time_));
  const std::size_t size = 1 + varint_size(later) + varint_size(delta) + sized_size(record.key) +
                           sized_size(record.value) + std::max<std::size_t>(record.headers.size(), 1);
  const std::size_t at = std::max(out_.size(), begin_ + batch_header_bytes);
  if (delta > INT32_MAX || at + varint_size(wrapped(size)) + size > size_max) return false;
  out_.resize(at);
  put_varint(out_, wrapped(size));
  out_.push_back(0);  // attributes
  put_varint(out_, later);
  put_varint(out_, delta);
  put_sized(out_, record.key);
  put_sized(out_, record.value);
  out_ += record.headers.empty() ? std::string_view{"\0", 1} : record.headers;
  time_max_ = std::max(time_max_, record.time);
  last_delta_ = static_cast<std::int32_t>(delta);
  ++count_;
  return true;
}

void BatchWriter::finish(std::int64_t end) {
  if (count_ == 0 && end == 0) return;
  if (count_ == 0) {
    base_offset_ = end - 1;
    out_.resize(begin_ + batch_header_bytes);
  }
  last_delta_ =
      static_cast<std::int32_t>(std::clamp<std::int64_t>(end - 1 - base_offset_, last_delta_, INT32_MAX));
  Writer header;
  header.int64(base_offset_).count(out_.size() - begin_ - batch_prefix_bytes);
  header.int32(-1).int8(batch_format).int32(0);  // no leader epoch; the checksum follows below
  header.int16(has_append_time_ ? append_time_bit : 0).int32(last_delta_).int64(base_time_).int64(time_max_);
  header.int64(-1).int16(-1).int32(-1).int32(count_);  // no producer
  out_.replace(begin_, batch_header_bytes, header.take());
  std::string checksum;
  put_number(checksum, crc32c(std::string_view{out_}.substr(begin_ + batch_checked_at)));
  out_.replace(begin_ + batch_crc_at, checksum.size(), checksum);
}

}  // namespace boato::gateway::kafka
