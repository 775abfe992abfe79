// SPDX-License-Identifier: Apache-2.0
#include "node/engine/publish/refusal_log.hpp"

#include "node/util/printable.hpp"
#include "overlay/base/system_topics.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr auto refusal_cost = std::chrono::milliseconds{10};
constexpr auto refusals_counted_every = std::chrono::milliseconds{100};
constexpr std::size_t refusal_burst = 256;
constexpr std::size_t refusal_text_max = 255;  // printable() makes at most 1,020 bytes of it

}  // namespace

void RefusalLog::add(std::string_view topic, const Error& error) {
  if (error.code == Errc::would_block || error.code == Errc::closed) return;
  if (topic == audit_topic && error.code != Errc::not_allowed) return;  // the trail's own events
  const auto now = clock_.now();
  {
    const std::lock_guard lock{mutex_};
    busy_ = true;
    if (paid_to_ >= now + refusal_cost * static_cast<int>(refusal_burst) ||
        waiting_.refusals.size() >= refusal_burst) {
      ++waiting_.suppressed;
      return;
    }
    paid_to_ = std::max(paid_to_, now) + refusal_cost;
    waiting_.refusals.push_back(
        {printable(topic.substr(0, refusal_text_max)),
         {error.code, printable(std::string_view{error.detail}.substr(0, refusal_text_max))}});
  }
  waker_.wake();
}

RefusalLog::Taken RefusalLog::take() {
  const std::lock_guard lock{mutex_};
  Taken taken{std::exchange(waiting_.refusals, {})};
  if (const auto now = clock_.now(); waiting_.suppressed > 0 && now >= counted_at_ + refusals_counted_every) {
    counted_at_ = now;
    taken.suppressed = std::exchange(waiting_.suppressed, 0);
  }
  return taken;
}

void RefusalLog::finish() {
  const std::lock_guard lock{mutex_};
  if (!waiting_.refusals.empty() || waiting_.suppressed > 0) return;
  busy_ = false;
  idle_.notify();
}

}  // namespace boato
