// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/rule_gate.hpp"

#include "overlay/core/access/frame_subjects.hpp"
#include "overlay/wire/batch_frames.hpp"
#include "overlay/wire/direct_message.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

// An answer takes a round trip. A link that brings more than this before it is closed, and repair takes over.
constexpr std::size_t gated_bytes_max = std::size_t{32} << 20;

std::size_t gated_size(const RuleGate::HeldFrame& frame) {
  return sizeof frame + frame.bytes.size() + frame.body.size();
}

bool carries_payload(Bytes envelope) {
  wire::Direct direct;
  return wire::topic_of_batch_frame(envelope) || wire::decode(envelope, direct);
}

}  // namespace

// It asks for all subjects at once.
bool RuleGate::has_rules_for(Time now, const LinkInfo& from, const Frame& frame) {
  find_frame_subjects(peer_, from, frame, subjects_);
  bool has_all = true;
  for (const PeerId& subject : subjects_) has_all = scope_.need(now, subject, from.id) && has_all;
  return has_all;
}

void RuleGate::push(Queue& queue, HeldFrame frame) {
  if (queue.bytes > gated_bytes_max) return;  // Its link is closing.
  queue.bytes += gated_size(frame);
  if (queue.bytes > gated_bytes_max) peer_.fx.close(frame.link, CloseReason::full);
  queue.frames.push_back(std::move(frame));
}

bool RuleGate::hold_at_leaf(Time now, const LinkInfo& from, const Frame& frame, wire::Kind kind) {
  if (!depends_on_rules(kind) || (has_rules_for(now, from, frame) && !incoming_.contains(from.id)))
    return false;
  push(incoming_[from.id],
       {from.id, {}, {frame.bytes.begin(), frame.bytes.end()}, frame.whole ? EventRef{} : frame.body});
  return true;
}

std::optional<RuleGate::HeldFrame> RuleGate::take_ready(Time now) {
  if (frames_seen_ == scope_.revision()) return std::nullopt;
  for (auto at = incoming_.begin(); at != incoming_.end(); ++at) {
    const LinkInfo* link = peer_.links.find(at->first);
    Queue& queue = at->second;
    // The link of a denied peer is closing.
    if (!link || peer_.access.denied(link->peer) ||
        !has_rules_for(now, *link, {queue.frames.front().bytes, queue.frames.front().body, false}))
      continue;
    HeldFrame frame = std::move(queue.frames.front());
    queue.frames.pop_front();
    if (queue.bytes <= gated_bytes_max) queue.bytes -= gated_size(frame);
    if (queue.frames.empty()) incoming_.erase(at);
    return frame;
  }
  frames_seen_ = scope_.revision();
  return std::nullopt;
}

// The held frames go before the pending ones.
void RuleGate::release_sends(Time now) {
  sends_seen_ = scope_.revision();
  std::vector<Send>& sends = peer_.fx.pending_sends();
  const auto pending = static_cast<std::ptrdiff_t>(sends.size());
  for (auto at = outgoing_.begin(); at != outgoing_.end();) {
    const LinkInfo* link = peer_.links.find(at->first);
    if (!link || !scope_.need(now, link->peer, link->id)) {
      ++at;
      continue;
    }
    for (HeldFrame& frame : at->second.frames) {
      peer_.fx.send_encoded(frame.link, frame.flow, frame.bytes);
      sends.back().body = std::move(frame.body);
    }
    at = outgoing_.erase(at);
  }
  std::rotate(sends.begin(), sends.begin() + pending, sends.end());
}

void RuleGate::hold_sends(Time now) {
  if (!peer_.access.is_partial()) return;
  if (has_ready_sends()) release_sends(now);
  std::erase_if(peer_.fx.pending_sends(), [&](const Send& send) {
    const LinkInfo* link = send.body.empty() ? nullptr : peer_.links.find(send.link);
    const Bytes envelope = peer_.fx.envelope(send);
    if (!link || !carries_payload(envelope) || scope_.need(now, link->peer, link->id)) return false;
    push(outgoing_[send.link], {send.link, send.flow, {envelope.begin(), envelope.end()}, send.body});
    return true;
  });
}

void RuleGate::on_link_down(LinkId link) {
  incoming_.erase(link);
  outgoing_.erase(link);
}

}  // namespace boato
