// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/cursor_keeper.hpp"

#include "overlay/past/numbered_position.hpp"
#include "overlay/past/spans.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

StreamKey stream_key(const StreamSpan& span) { return {span.publisher, span.incarnation}; }

// The record of the evicted cursors is stored and inherited as a cursor with this name.
constexpr std::string_view evicted_cursors = "boato/evicted";

}  // namespace

StreamSpan CursorKeeper::print_of(std::string_view name) const {
  const std::array parts{bytes(name)};
  return {PeerId{context_.self.crypto->hash(personal("boato/1 cursor"), parts).raw}, {}, {}, {}};
}

bool CursorKeeper::was_evicted(std::string_view name) const {
  return !evicted_.taken.empty() && std::ranges::binary_search(evicted_.taken, print_of(name));
}

void CursorKeeper::keep_evicted(Journal& journal) {
  evicted_.name = evicted_cursors;
  evicted_.begun = true;
  keep(evicted_, journal, {context_.tag, {}, wire::heir_reader, evicted_.name});
}

std::vector<CursorKeeper::Cursor>::iterator CursorKeeper::find(std::string_view name) {
  return std::ranges::lower_bound(cursors_, name, {}, &Cursor::name);
}

void CursorKeeper::recover(Time now, const DurableCursor& stored) {
  Cursor cursor{stored.name, {stored.attach, stored.owner}, false, {}, now};
  cursor.begun = read_position(stored.position, cursor.taken);
  const auto at = find(cursor.name);
  if (cursor.name == evicted_cursors)
    evicted_ = std::move(cursor);
  else if (at == cursors_.end() || at->name != cursor.name)
    cursors_.insert(at, std::move(cursor));
  changed(now);
}

void CursorKeeper::changed(Time now) {
  if (forget_at_ == never) forget_at_ = now + context_.config.cursor_life;
  if (context_.holds) hold_at_ = std::min(hold_at_, now + context_.config.hold_every);
}

bool CursorKeeper::on(Time now, const LinkInfo& from, const wire::CursorAsk& ask, Journal& journal,
                      Effects& fx) {
  if (!read_spans(ask.spans, spans_)) return false;
  const auto at = find(ask.name);
  const bool known = at != cursors_.end() && at->name == ask.name;
  switch (ask.verb) {
    case wire::CursorVerb::look: tell_all(from, ask, known ? &*at : nullptr, fx); break;
    case wire::CursorVerb::save: save(now, from, ask, journal, fx); break;
    case wire::CursorVerb::drop: drop(now, from, ask, journal, fx); break;
    case wire::CursorVerb::full: return false;
  }
  return true;
}

void CursorKeeper::tell_all(const LinkInfo& from, const wire::CursorAsk& ask, const Cursor* cursor,
                            Effects& fx) const {
  std::array<std::byte, spans_part_bytes> room;
  SpanWriter writer{room};
  const CursorOwner owner = cursor ? cursor->owner : CursorOwner{};
  const auto send = [&](bool more) {
    fx.send(
        from.id, Flow::repair,
        wire::CursorTell{context_.tag, ask.reader, ask.name, ask.verb, owner.attach, owner.peer, ask.version,
                         cursor ? cursor->begun : was_evicted(ask.name), more, writer.written()});
    writer.clear();
  };
  if (cursor)
    for (const StreamSpan& span : cursor->taken) {
      if (writer.add(span)) continue;
      send(true);
      static_cast<void>(writer.add(span));
    }
  send(false);
}

// Not behind what the link still has to repair: until then two go on.
void CursorKeeper::fence(LinkId link, std::uint32_t reader, const Cursor& cursor, Effects& fx) const {
  fx.send(link, Flow::control,
          wire::CursorTell{context_.tag,
                           reader,
                           cursor.name,
                           wire::CursorVerb::save,
                           cursor.owner.attach,
                           cursor.owner.peer,
                           0,
                           true,
                           false,
                           {}});
}

// Whoever had it may be alive and not know.
void CursorKeeper::take_over(Cursor& cursor, const CursorOwner& owner, Effects& fx) const {
  const PeerId before = std::exchange(cursor.owner, owner).peer;
  if (before == context_.self.id)
    fence(LinkId{}, 0, cursor, fx);
  else if (const LinkInfo* link = context_.links.find(before))
    fence(link->id, 0, cursor, fx);
}

void CursorKeeper::drop(Time now, const LinkInfo& from, const wire::CursorAsk& ask, Journal& journal,
                        Effects& fx) {
  const CursorOwner owner{ask.attach, from.peer};
  if (const auto at = find(ask.name); at != cursors_.end() && at->name == ask.name) {
    if (owner < at->owner) return fence(from.id, ask.reader, *at, fx);
    if (at->owner < owner) take_over(*at, owner, fx);
    cursors_.erase(at);
    changed(now);
  }
  if (was_evicted(ask.name)) {
    std::erase(evicted_.taken, print_of(ask.name));
    keep_evicted(journal);
  }
  journal.drop_cursor(
      log_, std::string{ask.name},
      {context_.tag, from.id, ask.reader, std::string{ask.name}, ask.verb, ask.attach, ask.version});
}

// Deletes the dormant cursor that was unused for the longest time, if the limit is reached.
bool CursorKeeper::make_room(Journal& journal, Effects& fx) {
  if (cursors_.size() < context_.config.cursors_max) return true;
  const auto oldest = std::ranges::min_element(cursors_, {}, &Cursor::used);
  if (oldest == cursors_.end() || !oldest->dormant) return false;
  fx.drop(DropReason::evicted, context_.tag, oldest->owner.peer);
  merge(evicted_, std::array{print_of(oldest->name)});
  keep_evicted(journal);
  journal.drop_cursor(log_, oldest->name, {context_.tag, {}, wire::heir_reader, oldest->name});
  cursors_.erase(oldest);
  return true;
}

void CursorKeeper::save(Time now, const LinkInfo& from, const wire::CursorAsk& ask, Journal& journal,
                        Effects& fx) {
  auto at = find(ask.name);
  const CursorOwner owner{ask.attach, from.peer};
  if (at == cursors_.end() || at->name != ask.name) {
    if (ask.name.empty() || ask.name == evicted_cursors)
      return fx.drop(DropReason::put_off, context_.tag, from.peer);
    if (!make_room(journal, fx)) {
      fx.send(from.id, Flow::repair,
              wire::CursorTell{context_.tag,
                               ask.reader,
                               ask.name,
                               wire::CursorVerb::full,
                               0,
                               {},
                               context_.config.cursors_max,
                               false,
                               false,
                               {}});
      return fx.drop(DropReason::put_off, context_.tag, from.peer);
    }
    at = cursors_.insert(find(ask.name), {std::string{ask.name}, owner, false, {}, now});
    if (context_.holds) hold_at_ = now;  // what it needs may go any moment
  }
  if (owner < at->owner) return fence(from.id, ask.reader, *at, fx);
  if (at->owner < owner) take_over(*at, owner, fx);
  at->used = now;
  if (std::exchange(at->dormant, false) && context_.holds) hold_at_ = now;
  merge(*at, spans_);
  at->begun |= ask.begun;
  changed(now);
  if (ask.version == 0) return;  // more of it follows
  // The new owner looked before the former one stored a start. It must not choose a later one.
  if (at->begun && !ask.begun)
    tell_all(from, {context_.tag, ask.reader, ask.name, wire::CursorVerb::look, 0, ask.reader, false, {}},
             &*at, fx);
  keep(*at, journal, {context_.tag, from.id, ask.reader, at->name, ask.verb, at->owner.attach, ask.version});
}

void CursorKeeper::merge(Cursor& cursor, std::span<const StreamSpan> spans) const {
  for (const StreamSpan& span : spans) {
    const auto taken = std::ranges::lower_bound(cursor.taken, stream_key(span), {}, stream_key);
    if (taken == cursor.taken.end() || stream_key(*taken) != stream_key(span)) {
      if (cursor.taken.size() < context_.config.streams_max) cursor.taken.insert(taken, span);
    } else if (taken->upto < span.upto) {
      taken->upto = span.upto;
    }
  }
}

void CursorKeeper::keep(const Cursor& cursor, Journal& journal, Journal::Saved what) const {
  journal.save_cursor(log_,
                      {cursor.name, context_.topic, cursor.owner.attach, cursor.owner.peer,
                       cursor.begun ? position_text(cursor.taken) : std::string{}, 0},
                      std::move(what));
}

void CursorKeeper::tell_heir(const LinkInfo& heir, Effects& fx) const {
  const auto tell = [&](const Cursor& cursor) {
    tell_all(heir, {context_.tag, wire::heir_reader, cursor.name, wire::CursorVerb::look, 0, 0, false, {}},
             &cursor, fx);
  };
  std::ranges::for_each(cursors_, tell);
  if (evicted_.begun) tell(evicted_);
}

bool CursorKeeper::inherit(Time now, const wire::CursorTell& tell, Journal& journal) {
  if (!read_spans(tell.spans, spans_)) return false;
  if (tell.name == evicted_cursors) {
    merge(evicted_, spans_);
    if (!tell.more) keep_evicted(journal);
    return true;
  }
  const CursorOwner owner{tell.attach, tell.owner};
  auto at = find(tell.name);
  if (at == cursors_.end() || at->name != tell.name) {
    if (cursors_.size() >= context_.config.cursors_max || tell.name.empty()) return true;
    at = cursors_.insert(at, {std::string{tell.name}, owner, false, {}, now});
  }
  at->owner = std::max(at->owner, owner);
  merge(*at, spans_);
  at->begun |= tell.begun;
  changed(now);
  if (!tell.more) keep(*at, journal, {context_.tag, {}, wire::heir_reader, at->name, tell.verb, 0, 0});
  return true;
}

void CursorKeeper::on_saved(const Journal::Saved& saved, bool kept, Effects& fx) const {
  if (!kept || saved.reader == wire::heir_reader) return;  // it is asked for again; or nobody asked
  fx.send(saved.link, Flow::repair,
          wire::CursorTell{context_.tag,
                           saved.reader,
                           saved.name,
                           saved.verb,
                           saved.attach,
                           {},
                           saved.version,
                           true,
                           false,
                           {}});
}

void CursorKeeper::on_deadline(Time now, Journal& journal) {
  if (forget_at_ <= now) {
    forget_at_ = never;
    for (Cursor& cursor : cursors_) {
      const Time over = cursor.used + context_.config.cursor_life;
      if (over > now)
        forget_at_ = std::min(forget_at_, over);
      else if (!std::exchange(cursor.dormant, true) && context_.holds)
        hold_at_ = now;
    }
  }
  if (hold_at_ > now) return;
  hold_at_ = never;
  const auto first = std::ranges::find(cursors_, false, &Cursor::dormant);
  HoldFrom hold{log_, context_.topic, first != cursors_.end()};
  if (first != cursors_.end()) hold.passed = first->taken;
  for (const Cursor& cursor : cursors_)
    std::erase_if(hold.passed, [&](StreamSpan& span) {
      if (cursor.dormant) return false;
      const auto taken = std::ranges::lower_bound(cursor.taken, stream_key(span), {}, stream_key);
      if (taken == cursor.taken.end() || stream_key(*taken) != stream_key(span)) return true;
      span.upto = std::min(span.upto, taken->upto);
      return false;
    });
  journal.hold_from(std::move(hold));
}

std::uint64_t CursorKeeper::behind(const Cursor& cursor, const KeptStreams& kept) {
  std::uint64_t events = 0, unloaded_taken = 0;
  for (const StreamSpan& span : cursor.taken) unloaded_taken += span.upto.raw();
  for (const KeptStream& s : kept.all()) {
    const auto taken = std::ranges::lower_bound(cursor.taken, s.key, {}, stream_key);
    Seq from = s.floor;
    if (taken != cursor.taken.end() && stream_key(*taken) == s.key) {
      from = std::max(from, taken->upto);
      unloaded_taken -= taken->upto.raw();
    }
    if (s.stored.frontier() > from) events += s.stored.frontier().raw() - from.raw();
  }
  // The floors of the other streams are unknown, so their part is too low once events have expired.
  return events + kept.list.unloaded_events - std::min(kept.list.unloaded_events, unloaded_taken);
}

std::vector<CursorView> CursorKeeper::cursors(const KeptStreams& kept,
                                              std::optional<std::uint64_t> number) const {
  std::vector<CursorView> views;
  for (const Cursor& cursor : cursors_) {
    const std::uint64_t taken = position_of(cursor.taken, 0).number;
    views.push_back(
        {cursor.name, cursor.owner.peer, number ? *number - std::min(taken, *number) : behind(cursor, kept)});
  }
  return views;
}

}  // namespace boato
