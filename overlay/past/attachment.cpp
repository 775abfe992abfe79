// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/attachment.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/past/spans.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr Duration attach_retry = std::chrono::milliseconds{100};
// Attach numbers rise by this step. The remainder is random, so that two readers that attach at once differ.
// A reader keeps its remainder when it takes the cursor back, so that a successor can recognise it.
constexpr std::uint64_t attach_step = 1 << 16;

StreamKey key_of(const StreamSpan& span) { return {span.publisher, span.incarnation}; }

}  // namespace

std::optional<LinkId> Attachment::link_to(const PeerId& voter) const {
  if (voter == context_.self.id) return LinkId{};
  const LinkInfo* link = context_.links.find(voter);
  return link ? std::optional{link->id} : std::nullopt;
}

void Attachment::join(const StreamSpan& span, std::uint64_t version) {
  const auto at = std::ranges::lower_bound(positions_, key_of(span), {},
                                           [](const Position& p) { return key_of(p.span); });
  if (at == positions_.end() || key_of(at->span) != key_of(span)) {
    positions_.insert(at, {span, version});
  } else if (at->span.upto < span.upto) {
    at->span.upto = span.upto;
    at->version = version;
  }
}

void Attachment::begin(Time now, std::span<const StreamSpan> starts) {
  if (std::exchange(begun_, true)) return;
  for (const StreamSpan& span : starts) join(span, version_ + 1);
  start_version_ = save(now);
}

std::vector<StreamSpan> Attachment::taken() const {
  std::vector<StreamSpan> taken;
  for (const Position& p : positions_) taken.push_back(p.span);
  return taken;
}

void Attachment::take(Time now, std::span<const StreamSpan> spans) {
  if (forgets_) return;
  for (const StreamSpan& span : spans) {
    join({span.publisher, span.incarnation, {}, span.upto}, version_ + 1);
    events_ += span.upto.raw() - span.from.raw();
  }
  if (events_ == 0) return;
  save_at_ =
      events_ >= context_.config.save_events ? now : std::min(save_at_, now + context_.config.save_every);
  due_ = std::min(due_, save_at_);
}

std::uint64_t Attachment::forget(Time now) {
  forgets_ = true;
  return save(now);
}

std::uint64_t Attachment::save(Time now) {
  events_ = 0;
  save_at_ = now + context_.config.refresh_every;
  for (Voter& voter : voters_) voter.ask_at = now;
  due_ = now;
  return ++version_;
}

// What a quorum has on disk.
std::uint64_t Attachment::saved() const {
  if (forgets_ && state_ != State::taking) {
    const auto forgot = static_cast<std::size_t>(std::ranges::count_if(voters_, &Voter::forgot));
    return forgot == context_.set.size() ? version_ : 0;
  }
  std::array<std::uint64_t, wire::voters_max> saved{};
  for (std::size_t i = 0; i < context_.set.size(); ++i) saved[i] = voters_[i].saved;
  std::ranges::sort(saved, std::greater{});
  return saved[context_.set.quorum() - 1];
}

bool Attachment::on(Time now, const LinkInfo& from, const wire::CursorTell& tell) {
  const auto index = context_.set.index_of(from.peer);
  if (!index || fenced()) return true;
  if (!read_spans(tell.spans, spans_)) return false;
  Voter& voter = voters_[*index];
  voter.unanswered = 0;
  const CursorOwner owner{tell.attach, tell.owner};
  due_ = now;
  if (tell.verb == wire::CursorVerb::look) {
    if (tell.version != reader_.raw()) return true;
    if (state_ == State::taking && tell.begun) {  // The former owner may have begun since the look.
      for (const StreamSpan& span : spans_) join(span, version_ + 1);
      begin(now, {});
    }
    if (state_ != State::looking && state_ != State::doubting) return true;
    for (const StreamSpan& span : spans_) join(span, 1);
    begun_ |= tell.begun;
    known_ |= tell.attach > 0;
    voter.told |= !tell.more;
    hear(now, voter, owner);
    return true;
  }
  if (tell.verb == wire::CursorVerb::full && !std::exchange(voter.full, true)) {
    const auto full = static_cast<std::size_t>(std::ranges::count_if(voters_, &Voter::full));
    refused_ = full == context_.set.size() - context_.set.quorum() + 1;
  }
  if (tell.verb == wire::CursorVerb::drop) {
    voter.forgot |= dropping() && tell.attach == owner_.attach;
    return true;
  }
  if (tell.verb != wire::CursorVerb::save || state_ == State::looking) return true;
  if (owner_ < owner && !BOATO_MUTANT(421)) {  // 421: it goes on all the same
    if (state_ != State::doubting) look_anew(now, State::doubting);
    voter.told = true;
    hear(now, voter, owner);
    return true;
  }
  if (state_ == State::doubting) return true;
  voter.was_unlinked = false;
  if (tell.attach == owner_.attach) voter.saved = std::max(voter.saved, std::min(tell.version, version_));
  if (saved() >= start_version_) start_version_ = 0;
  if (state_ == State::taking && saved() > 0) {
    state_ = State::attached;
    doubts_since_ = never;
    if (forgets_) save(now);
  }
  return true;
}

bool Attachment::is_predecessor(const CursorOwner& owner) const {
  return std::ranges::any_of(predecessors_, [&](const CursorOwner& earlier) {
    return earlier.peer == owner.peer && earlier.attach % attach_step == owner.attach % attach_step;
  });
}

// A replica has said who has the cursor.
void Attachment::hear(Time now, Voter& voter, const CursorOwner& owner) {
  if (state_ == State::looking && owner.attach > 0 && !is_predecessor(owner)) predecessors_.push_back(owner);
  rival_ = std::max(rival_, owner);
  if (state_ == State::doubting && owner_ < owner) {
    doubts_since_ = std::min(doubts_since_, now);
    // A predecessor takes the cursor back if it believes that this reader has died, so it is no rival. An
    // answer that names no rival clears none, because it may be older than the one that did.
    if (!is_predecessor(owner)) {
      voter.rival = true;
      successor_ = std::max(successor_, owner);
    }
  }
  const auto count = [&](bool rival) {
    return static_cast<std::size_t>(
        std::ranges::count_if(voters_, [&](const Voter& v) { return v.told && v.rival == rival; }));
  };
  const std::size_t quorum = context_.set.quorum(), rivals = count(true), others = count(false);
  const Duration waited = doubts_since_ == never ? Duration{} : now - doubts_since_;
  // 422: one replica's word is enough
  if (rivals >= quorum || (rivals > 0 && BOATO_MUTANT(422))) {
    owner_ = successor_;
    state_ = State::fenced;
    doubts_since_ = never;
    return;
  }
  const bool nobodys = others > context_.set.size() - quorum;  // no quorum has it as another one's
  const bool is_contested = state_ == State::doubting && owner_ < successor_;
  if (rivals + others >= quorum && (!is_contested || (nobodys && waited >= context_.config.retake_after)))
    take_over(now);
}

void Attachment::take_over(Time now) {
  const bool was_owner = std::exchange(state_, State::taking) == State::doubting;
  for (Voter& each : voters_) each.asked = 0;  // was asked, not told
  // An owner without a rival keeps its number, or it could overtake a successor that attaches just now.
  if (!was_owner || owner_ < rival_) {
    const std::uint64_t remainder = was_owner ? owner_.attach % attach_step : rng_.below(attach_step);
    owner_ = {(std::max(owner_, rival_).attach / attach_step + 1) * attach_step + remainder,
              context_.self.id};
  }
  save(now);
}

void Attachment::look_anew(Time now, State state) {
  state_ = state;
  voters_ = {};
  due_ = now;
}

// It may have lost what it had: the next link brings it all again.
void Attachment::on_link_down(Time now, const PeerId& peer) {
  const auto index = context_.set.index_of(peer);
  if (!index) return;
  voters_[*index].asked = 0;
  voters_[*index].was_unlinked = true;
  voters_[*index].ask_at = now;
  due_ = std::min(due_, now);
}

void Attachment::ask_anew(Time now) {
  if (fenced()) return;
  // 423: whoever has it by now loses it again
  look_anew(now, owner_.attach > 0 && !BOATO_MUTANT(423) ? State::doubting : State::looking);
}

void Attachment::on_deadline(Time now, Effects& fx) {
  if (due_ > now) return;
  due_ = never;
  if (fenced()) return;
  if (save_at_ <= now) save(now);
  ask(now, fx);
  due_ = save_at_;
  for (std::size_t i = 0; i < context_.set.size(); ++i)
    if (!idle(voters_[i]) && link_to(context_.set.voters()[i]))
      due_ = std::min(due_, std::max(voters_[i].ask_at, now + attach_retry));
}

void Attachment::ask(Time now, Effects& fx) {
  for (std::size_t i = 0; i < context_.set.size(); ++i) {
    Voter& voter = voters_[i];
    const auto link = link_to(context_.set.voters()[i]);
    if (!link || idle(voter) || voter.ask_at > now) continue;
    if (voter.asked == version_) voter.asked = 0;  // it has not answered: all of it again
    voter.ask_at = now + rng_.jitter(context_.config.again_after * (1 + voter.unanswered / 8));
    if (voter.unanswered < 64) ++voter.unanswered;
    if (state_ == State::looking || state_ == State::doubting)
      fx.send(*link, Flow::control,
              wire::CursorAsk{
                  context_.tag, reader_.raw(), name_, wire::CursorVerb::look, 0, reader_.raw(), false, {}});
    else if (dropping())
      fx.send(*link, Flow::control,
              wire::CursorAsk{context_.tag,
                              reader_.raw(),
                              name_,
                              wire::CursorVerb::drop,
                              owner_.attach,
                              version_,
                              false,
                              {}});
    else
      send(*link, voter, fx);
    voter.asked = version_;
  }
}

// What has changed since this voter was sent the last save.
void Attachment::send(LinkId to, const Voter& voter, Effects& fx) const {
  std::array<std::byte, spans_part_bytes> room;
  SpanWriter writer{room};
  const auto part = [&](std::uint64_t version) {
    fx.send(to, Flow::control,
            wire::CursorAsk{context_.tag, reader_.raw(), name_, wire::CursorVerb::save, owner_.attach,
                            version, begun_, writer.written()});
    writer.clear();
  };
  for (const Position& p : positions_) {
    if (p.version <= voter.asked && voter.asked > 0) continue;
    if (writer.add(p.span)) continue;
    part(0);
    static_cast<void>(writer.add(p.span));
  }
  part(version_);
}

}  // namespace boato
