// SPDX-License-Identifier: Apache-2.0
// One reader with a replica that the test plays: on the reader's own peer, so that batches need no signature.
#pragma once

#include "overlay/past/reader.hpp"
#include "overlay/past/spans.hpp"
#include "tests/replica/lab.hpp"

#include <deque>
#include <memory>
#include <string>

namespace boato::lab {

class Reading : public ::testing::Test, protected lab::ReplicaLab {
 protected:
  Reading() { link(2); }

  void begin(PastStart start = {PastKind::beginning, 0, {}}, std::vector<StreamSpan> taken = {}) {
    reader = std::make_unique<PastReader>(
        PastReader::Context{
            config, self, links, set, tag, topic, nullptr, where, causal,
            [this](Time, StreamTag, SeqRange events) { return replicas_deny ? events.last : Seq{}; }},
        ReaderId{5}, std::move(start), Rng{1});
    if (!taken.empty()) reader->go_on_behind(taken);
    reader->begin(now, streams);
    turn();
  }
  void turn() {
    reader->on_deadline(now, TopicSlot{0}, streams, cache, fx);
    reader->check_invariants();
  }
  void wait() {
    now = reader->next_deadline();
    turn();
  }
  StreamSpan span(std::uint8_t of, std::uint64_t from, std::uint64_t upto) {
    return {peer(of), Incarnation{1}, Seq{from}, Seq{upto}};
  }
  Bytes packed(const std::vector<StreamSpan>& spans) {
    SpanWriter writer{room};
    for (const StreamSpan& s : spans) EXPECT_TRUE(writer.add(s));
    return writer.written();
  }
  LinkInfo from(std::uint8_t who) {
    if (who != 1) return *links.find(peer(who));
    LinkInfo ourselves;
    ourselves.peer = self.id;
    return ourselves;
  }
  void tell(const std::vector<StreamSpan>& spans, std::uint64_t place = 0, std::uint8_t by = 1) {
    EXPECT_TRUE(reader->on(now, from(by), wire::PastTell{tag, 5, place, false, packed(spans)}, fx));
  }
  void give(std::uint8_t of, std::uint64_t first, std::uint16_t count,
            const std::vector<StreamSpan>& gone = {}) {
    give(batch(of, first, count), gone);
  }
  void give(const Batch& b, const std::vector<StreamSpan>& gone = {}) {
    EXPECT_TRUE(reader->on(now, from(1), wire::PastGive{tag, 5, 0, 0, packed(gone)}, b.bytes, fx));
    reader->check_invariants();
  }
  void end_of_answer(std::uint8_t flags = 0, std::uint64_t place = 0,
                     const std::vector<StreamSpan>& gone = {}) {
    const wire::PastGive last{tag, 5, static_cast<std::uint8_t>(flags | wire::past_last), place,
                              packed(gone)};
    EXPECT_TRUE(reader->on(now, from(1), last, {}, fx));
    turn();
  }
  void live(std::uint8_t of, std::uint64_t first, std::uint16_t count = 1) { live(batch(of, first, count)); }
  void live(const Batch& b) {
    reader->on_live(now, b.view, b.bytes, 1, fx);
    reader->check_invariants();
  }
  // What was handed out since the last call: "9:1-3 x9:4-5 live".
  std::string out() {
    struct Host {
      std::string& said;
      void on_deliver(const Delivery& d) const {
        const auto b = wire::parse_batch(d.batch.bytes());
        const std::uint64_t first = b->first.raw() + d.index;
        say("", b->publisher, first, first + d.count - 1);
        EXPECT_EQ(d.reader, ReaderId{5});
      }
      void on_gap(const GapNotice& g) const {
        say(g.reason == GapReason::expired       ? "x"
            : g.reason == GapReason::not_for_you ? "~"
                                                 : "lost ",
            g.publisher, g.first.raw(), g.last.raw());
      }
      void say(const std::string& what, const PeerId& of, std::uint64_t first, std::uint64_t last) const {
        said += (said.empty() ? "" : " ") + what + std::to_string(of.raw[0]) + ":" + std::to_string(first) +
                "-" + std::to_string(last);
      }
      void on_notice(const TopicNotice& n) const {
        if (n.kind == TopicNotice::Kind::live) said += said.empty() ? "live" : " live";
      }
      void on_send(LinkId, Flow, Bytes, const EventRef&) const {}
      void on_taken(const TakenNotice&) const {}
      void on_dial(const DialWish&) const {}
      void on_close(LinkId, CloseReason) const {}
      void on_note(const Note&) const {}
      void on_drop(const Drop&) const {}
    };
    std::string said;
    fx.drain(Host{said});
    return said;
  }
  // The last question that was asked since the effects were drained.
  std::optional<wire::PastRead> asked() {
    std::optional<wire::PastRead> found;
    for (const Send& send : fx.sends()) {
      wire::PastRead read;
      if (!wire::decode(fx.envelope(send), read)) continue;
      question.assign(read.spans.begin(), read.spans.end());
      found = read;
    }
    if (found) {
      EXPECT_TRUE(read_spans(question, asked_spans));
    }
    return found;
  }

  PastConfig config;
  std::string where;
  Outlets* causal = nullptr;
  TopicTag tag{7};
  wire::ReplicaSet set{std::array{peer(1)}};
  StreamSet streams{{}, topic, toy_crypto()};
  EventCache cache{{}};
  std::array<std::byte, 4096> room;
  std::vector<std::byte> question;
  std::vector<StreamSpan> asked_spans;
  bool replicas_deny = true;  // The verdict of the LossJudge.
  std::unique_ptr<PastReader> reader;
};

}  // namespace boato::lab
