// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/directory_check.hpp"

#include "overlay/base/ranges_answer.hpp"

namespace boato {
namespace {

constexpr std::size_t open_ranges_max = 65536, refused_tags_max = 65536;

}  // namespace

void DirectoryCheck::ask(Time now, ByteWriter& out) {
  constexpr std::size_t ranges_asked = 32;
  ask_at_ = now + std::chrono::seconds{1};
  detail::RangeWriter writer{out, key_};
  std::size_t count = 0;
  for (const auto& [first, last] : open_) {
    const RangeEntry invented{first, key_};
    writer.claim({&invented, 1}, first, last + 1);
    if (++count == ranges_asked) break;
  }
}

void DirectoryCheck::on_refused(std::uint64_t tag) {
  if (!is_open()) return;
  refused_.insert(tag);
  if (refused_.size() >= refused_tags_max) open_.clear();
}

void DirectoryCheck::split_at(std::uint64_t tag) {
  auto range = open_.lower_bound(tag);
  if (range != open_.begin() && (--range)->second >= tag) open_[tag] = std::exchange(range->second, tag - 1);
}

void DirectoryCheck::on_message(Time now, std::span<const RangeEntry> own, Bytes message,
                                const std::function<bool(const RangeEntry&)>& is_known) {
  detail::RangeReader reader{message};
  if (!reader.ok() || reader.key() != key_) return;
  ask_at_ = std::min(ask_at_, now + std::chrono::milliseconds{20});
  for (detail::RangeItem item; open_.size() < open_ranges_max && reader.next(item);) {
    bool is_closed = item.kind == detail::RangeItemKind::list;
    if (item.kind == detail::RangeItemKind::claim)
      is_closed =
          detail::range_fingerprint(detail::entries_in(own, item.lo, item.hi), key_) == item.fingerprint;
    for (ByteReader list{item.list};
         item.kind == detail::RangeItemKind::list && is_closed && list.left() > 0;) {
      const RangeEntry entry{list.be<std::uint64_t>(), list.be<std::uint64_t>()};
      is_closed = is_known(entry) || refused_.contains(entry.place);
    }
    split_at(item.lo);
    split_at(item.hi);
    if (is_closed) open_.erase(open_.lower_bound(item.lo), open_.upper_bound(item.hi - 1));
  }
}

}  // namespace boato
