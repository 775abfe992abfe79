// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/offsets_log.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr int version_shift = 17;  // a write has fewer offsets than that

struct OffsetRecord {
  std::string key, value;
  std::int64_t time = 0;
};

// Kafka's key and value, both in version 1.
OffsetRecord offset_record(std::string_view group, const CommittedOffset& offset, std::int64_t time) {
  return {Writer{}.int16(1).string(group).string(offset.topic).int32(offset.index).take(),
          Writer{}.int16(1).int64(offset.offset).string(offset.metadata).int64(time).int64(-1).take(), time};
}

}  // namespace

std::int64_t offsets_log_end(const GroupStore& store) {
  std::uint64_t end = 0;
  store.each_offset(0, [&](std::string_view, const CommittedOffset&, std::uint64_t version) {
    end = std::max(end, version + 1);
  });
  return static_cast<std::int64_t>(end << version_shift);
}

FetchedBatch read_offsets_log(const GroupStore& store, const User& user, std::int64_t offset,
                              std::size_t bytes_max) {
  if (offset < 0) return {Code::offset_out_of_range};
  std::map<std::uint64_t, std::vector<OffsetRecord>> writes;
  const std::uint64_t first =
      (static_cast<std::uint64_t>(offset) + (1U << version_shift) - 1) >> version_shift;
  store.each_offset(first,
                    [&](std::string_view group, const CommittedOffset& committed, std::uint64_t version) {
                      if (user.may_read(committed.topic))
                        writes[version].push_back(offset_record(group, committed, store.written_at(group)));
                    });
  FetchedBatch fetched;
  for (const auto& [version, records] : writes) {
    fetched.more = fetched.bytes.size() > bytes_max / 2;
    if (fetched.more) break;
    BatchWriter batch{fetched.bytes};
    auto next = static_cast<std::int64_t>(version << version_shift);
    for (const OffsetRecord& record : records)
      batch.add(next++, {record.time, record.key, record.value}, SIZE_MAX);
    fetched.count += records.size();
    fetched.next = static_cast<std::int64_t>((version + 1) << version_shift);
    batch.finish(fetched.next);
  }
  return fetched;
}

}  // namespace boato::gateway::kafka
