// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/index_fetcher.hpp"

#include "overlay/order/merged_runs.hpp"
#include "overlay/past/index_server.hpp"
#include "overlay/past/read_window.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace boato {

void IndexFetcher::pause() {
  request_.reset();
  is_source_ = false;
}

void IndexFetcher::stop() {
  pause();
  retry_from_ = UINT64_MAX;
  generation_ = expired_below_ = 0;
}

void IndexFetcher::on_miss() {
  pause();
  ++misses_;
  retry_from_ = queue_.first_unknown() + context_.config.index_lag_least;
}

// The near replicas come first.
std::optional<LinkId> IndexFetcher::choose_replica() const {
  std::vector<LinkId> links;
  for (const PeerId& replica : context_.set.voters())
    if (const LinkInfo* link = context_.links.find(replica); link && (link->flags & wire::flag_joins) != 0)
      links.insert(
          has_nearer_replica(*link, context_.set, context_.links, PeerId{}) ? links.end() : links.begin(),
          link->id);
  if (context_.set.has(context_.self.id)) links.insert(links.begin(), LinkId{});
  return links.empty() ? std::nullopt : std::optional{links[misses_ % links.size()]};
}

Time IndexFetcher::advance(Time now, std::size_t allowance, Effects& fx) {
  constexpr std::size_t run_bytes = 12;  // in a page, at least
  if (request_) {
    if (is_answer_arriving(context_.links, request_->link))
      request_->timeout = now + context_.config.again_after;
    if (now < request_->timeout) return request_->timeout;
    on_miss();
  }
  const IndexedLog log = context_.indexed_log();
  const std::uint64_t number = queue_.first_unknown(), target = target_ > 0 ? target_ : log.number;
  const bool is_far = log.generation > 0 && number >= retry_from_ && number < target &&
                      target - number >= context_.config.index_lag_least;
  const auto replica = is_far && queue_.has_only(log.generation) ? choose_replica() : std::nullopt;
  if (!replica) return pause(), never;
  const std::uint64_t bytes =
      std::min<std::uint64_t>(page_bytes_, allowance / sizeof(NumberedRun) * run_bytes);
  if (is_source_ && queue_.knows_next() && queue_.runs().size() * run_bytes >= bytes) return never;
  target_ = target;
  request_ = {*replica, log.generation, number, now + context_.config.again_after};
  fx.send(*replica, Flow::control, wire::IndexRead{log.channel, id_.raw(), log.generation, number, bytes});
  return request_->timeout;
}

bool IndexFetcher::on(LinkId from, const wire::IndexPage& page, Bytes body) {
  if (!awaits(from) || page.number != request_->number) return true;
  const Request request = *std::exchange(request_, std::nullopt);
  const auto runs = read_merged_runs(body);
  const auto is_foreign = [&](const NumberedRun& run) { return run.generation != request.generation; };
  if (!runs || std::ranges::any_of(*runs, is_foreign)) return on_miss(), false;
  // A short page is not worth a new start in the order channel.
  const std::uint64_t gain_least = is_source_ ? 0 : context_.config.index_lag_least / 2;
  if (runs->empty() || runs->back().end() <= queue_.first_unknown() + gain_least ||
      !queue_.has_only(request.generation))
    return on_miss(), true;
  if (runs->front().number > request.number) {
    if (queue_.next() < request.number) return on_miss(), true;
    expired_below_ = runs->front().number;
  }
  for (const NumberedRun& run : *runs) queue_.add(run, false);
  generation_ = request.generation;
  is_source_ = true;
  page_bytes_ = std::min(2 * page_bytes_, IndexServer::page_bytes_max);
  return true;
}

}  // namespace boato
