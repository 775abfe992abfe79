// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/links/link_digests.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

// Digests that are due soon leave with a due one, which saves this peer a wake-up.
constexpr Duration digests_due_together = std::chrono::milliseconds{100};

bool can_wait(const Send& send) { return send.wait_ms > 0; }

}  // namespace

template <class Choose>
void LinkDigests::release(Effects& fx, const Choose& is_chosen) {
  std::vector<Send>& sends = fx.pending_sends();
  const auto newer = std::ssize(sends);
  next_ = never;
  std::erase_if(digests_, [&](const auto& entry) {
    const auto& [link, digest] = entry;
    if (!is_chosen(link, digest)) {
      next_ = std::min(next_, digest.due);
      return false;
    }
    Bytes rest = digest.envelopes;
    for (const Digest::Frame& frame : digest.frames) {
      fx.send_encoded(link, frame.flow, rest.first(frame.size));
      rest = rest.subspan(frame.size);
    }
    return true;
  });
  std::rotate(sends.begin(), sends.begin() + newer, sends.end());
}

void LinkDigests::collect(Time now, Effects& fx) {
  std::vector<Send>& sends = fx.pending_sends();
  if (sends.empty() || (digests_.empty() && std::ranges::none_of(sends, can_wait))) return;
  sending_.clear();
  for (const Send& send : sends)
    if (!can_wait(send)) sending_.push_back(send.link);
  std::ranges::sort(sending_);
  const auto is_sending = [&](LinkId link) { return std::ranges::binary_search(sending_, link); };

  std::erase_if(sends, [&](const Send& send) {
    if (is_sending(send.link)) return false;
    Digest& digest = digests_[send.link];
    const Bytes envelope = fx.envelope(send);
    digest.frames.push_back({send.flow, envelope.size()});
    digest.envelopes.insert(digest.envelopes.end(), envelope.begin(), envelope.end());
    digest.due = std::min(digest.due, now + std::chrono::milliseconds{send.wait_ms});
    return true;
  });
  release(fx, [&](LinkId link, const Digest& digest) {
    return is_sending(link) || digest.envelopes.size() >= bytes_max;
  });
}

void LinkDigests::on_link_down(LinkId link, Effects& fx) {
  digests_.erase(link);
  release(fx, [](LinkId, const Digest&) { return true; });
}

void LinkDigests::on_deadline(Time now, Effects& fx) {
  if (next_ > now) return;
  release(fx, [&](LinkId, const Digest& digest) { return digest.due <= now + digests_due_together; });
}

}  // namespace boato
