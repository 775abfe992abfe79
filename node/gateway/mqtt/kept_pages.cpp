// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/kept_pages.hpp"

#include "node/gateway/mqtt/events.hpp"

#include <algorithm>

namespace boato::gateway::mqtt {
namespace {

constexpr std::size_t page_payload_bytes = std::size_t{256} << 10, cached_bytes_max = std::size_t{16} << 20;
constexpr std::size_t cached_pages_max = 64, page_reads_max = 4;

Async<Result<KeptPagePtr>> read_kept_page(AsyncPeer& peer, Topic topic, std::uint64_t first) {
  auto read = co_await peer.read(std::move(topic), first, page_payload_bytes);
  if (!read) co_return read.error();
  KeptPage page{.first = first, .next = read->next, .gaps = std::move(read->gaps)};
  for (const Event& event : read->events) {
    const MessagePtr message = message_of(event);
    page.entries.push_back({event.number(), event.time(), message});
    page.bytes += sizeof(KeptPage::Entry) + (message ? message->size() : 0);
  }
  co_return std::make_shared<const KeptPage>(std::move(page));
}

}  // namespace

void KeptPages::read(std::uint64_t number, Done done) {
  const auto cached =
      std::ranges::find_if(cache_, [&](const KeptPagePtr& page) { return page->covers(number); });
  if (cached != cache_.end()) return answer(std::move(done), *cached);
  if (reading_ == page_reads_max) return waiting_.push_back({number, std::move(done)});
  ++reading_;
  peer_.loop().spawn(read_kept_page(peer_, topic_, number),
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
