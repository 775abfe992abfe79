// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/kept/kept_pages.hpp"

#include "node/gateway/common/fields.hpp"
#include "node/gateway/mqtt/events/events.hpp"

#include <algorithm>

namespace boato::gateway::mqtt {
namespace {

constexpr std::size_t page_payload_bytes = std::size_t{256} << 10, cached_bytes_max = std::size_t{16} << 20;
constexpr std::size_t cached_pages_max = 64, page_reads_max = 4;

// Moves the copies from the gaps into the entries. If they fill the page, it ends behind the last one.
void fill_gaps(KeptPage& page, const Table& table) {
  for (Gap gap : std::exchange(page.gaps, {})) {
    for (auto at = table.entries().lower_bound(copy_key(gap.first));
         at != table.entries().end() && at->first < copy_key(std::min(gap.last + 1, page.next)); ++at) {
      const std::uint64_t number = copy_number(at->first);
      const MessagePtr message = decode_message(at->second->value);
      if (!message) continue;
      if (number > gap.first) page.gaps.emplace_back(gap).last = number - 1;
      gap.first = number + 1;
      page.entries.push_back({number, message->time, message});
      page.bytes += sizeof(KeptPage::Entry) + message->size();
      if (page.bytes > 2 * page_payload_bytes) page.next = number + 1;
    }
    if (gap.first <= gap.last && gap.first < page.next) page.gaps.push_back(gap);
  }
  std::erase_if(page.entries, [&](const KeptPage::Entry& entry) { return entry.number >= page.next; });
  std::ranges::sort(page.entries, {}, &KeptPage::Entry::number);
}

Async<Result<KeptPagePtr>> read_kept_page(AsyncPeer& peer, const Table& table, Topic topic,
                                          std::uint64_t first) {
  auto read = co_await peer.read(std::move(topic), first, page_payload_bytes);
  if (!read) co_return read.error();
  KeptPage page{.first = first, .next = read->next, .gaps = std::move(read->gaps)};
  for (const Event& event : read->events) {
    const MessagePtr message = message_of(event);
    page.entries.push_back({event.number(), event.time(), message});
    page.bytes += sizeof(KeptPage::Entry) + (message ? message->size() : 0);
  }
  if (!page.gaps.empty()) fill_gaps(page, table);
  co_return std::make_shared<const KeptPage>(std::move(page));
}

}  // namespace

std::string copy_key(std::uint64_t number) {
  std::string key{copy_prefix};
  put_number(key, number);
  return key;
}

std::uint64_t copy_number(std::string_view key) {
  return FieldReader{key.substr(copy_prefix.size())}.be<std::uint64_t>();
}

void KeptPages::read(std::uint64_t number, Done done) {
  const auto cached =
      std::ranges::find_if(cache_, [&](const KeptPagePtr& page) { return page->covers(number); });
  if (cached != cache_.end()) return answer(std::move(done), *cached);
  if (reading_ == page_reads_max) return waiting_.push_back({number, std::move(done)});
  ++reading_;
  peer_.loop().spawn(read_kept_page(peer_, table_, topic_, number),
                     [self = shared_from_this(), done = std::move(done)](const Result<KeptPagePtr>& page) {
                       --self->reading_;
                       if (page) self->keep(*page);
                       self->answer(done, page);
                       for (Request& request : std::exchange(self->waiting_, {}))
                         self->read(request.number, std::move(request.done));
                     });
}

void KeptPages::keep(const KeptPagePtr& page) {
  cached_bytes_ += page->bytes;
  for (; !cache_.empty() && (cached_bytes_ > cached_bytes_max || cache_.size() >= cached_pages_max);
       cache_.pop_back())
    cached_bytes_ -= cache_.back()->bytes;
  cache_.push_front(page);
}

void KeptPages::answer(Done done, Result<KeptPagePtr> page) {
  peer_.loop().defer([self = shared_from_this(), done = std::move(done), page = std::move(page)] {
    done(self->closed_ ? Result<KeptPagePtr>{Errc::closed} : page);
  });
}

}  // namespace boato::gateway::mqtt
