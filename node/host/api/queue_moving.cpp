// SPDX-License-Identifier: Apache-2.0
// move_messages().
#include <boato/admin.hpp>

#include <algorithm>
#include <deque>
#include <future>
#include <thread>

namespace boato {
namespace {

constexpr std::size_t moves_at_once = 256;

std::future<Result<void>> begin_move(Lease& lease, const Queue& to) {
  const Event& event = lease.event();
  PublishOptions options{.key = event.key(), .content_type = event.content_type()};
  std::ranges::copy_if(event.attributes(), std::back_inserter(options.attributes),
                       [](const Attribute& one) { return one.name != "$tries" && one.name != "$cause"; });
  const auto decided = std::make_shared<std::promise<Result<void>>>();
  lease.ack_and_put(to, event.payload(), options,
                    [decided](const Result<void>& result) { decided->set_value(result); });
  return decided->get_future();
}

// The source holds a moved message until the target has it. Removing the source before that would lose it.
Result<void> await_forwarding(const Queue& from) {
  using Clock = std::chrono::steady_clock;
  std::uint64_t least = UINT64_MAX;
  for (auto progress_at = Clock::now(); Clock::now() - progress_at < Lease::default_within;) {
    const auto info = from.info(Lease::default_within);
    if (!info) return info.error();
    if (info->forwarding < least) {
      least = info->forwarding;
      progress_at = Clock::now();
    }
    if (least == 0) return {};
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  }
  return Error{Errc::timeout, from.name() +
                                  " is still forwarding messages, and their target may be full or "
                                  "unreachable: do not remove " +
                                  from.name() + " yet"};
}

}  // namespace

// A message that fails again may return to `from` meanwhile, so the depth at the start bounds the work.
Result<std::uint64_t> move_messages(Queue& from, const Queue& to, std::uint64_t count) {
  if (from.name() == to.name()) return Error{Errc::bad_config, "the two queues must differ"};
  const auto waiting = from.poll();
  if (!waiting) return waiting.error();
  std::deque<std::future<Result<void>>> open;
  std::uint64_t left = std::min(count, *waiting), moved = 0;
  const auto failure = [&](const Error& error) {
    return Error{error.code, error.detail + "; at least " + std::to_string(moved) + " messages were moved"};
  };
  while (left > 0 || !open.empty()) {
    if (left > 0 && open.size() < moves_at_once) {
      auto lease = from.get(std::chrono::seconds{2});
      if (!lease && lease.error().code != Errc::timeout) return failure(lease.error());
      left = lease ? left - 1 : 0;  // another consumer has taken the rest
      if (lease) open.push_back(begin_move(*lease, to));
      continue;
    }
    if (open.front().wait_for(Lease::default_within) != std::future_status::ready)
      return failure({Errc::timeout, "the replicas of " + from.name() + " did not answer in time"});
    if (const Result<void> result = open.front().get(); !result) return failure(result.error());
    open.pop_front();
    ++moved;
  }
  if (const auto arrived = await_forwarding(from); !arrived) return arrived.error();
  return moved;
}

}  // namespace boato
