// SPDX-License-Identifier: Apache-2.0
// Links between voters, and the frames on their way.
#include "tests/sequencer/world.hpp"

#include <algorithm>
#include <utility>

namespace boato::lab {
namespace {

template <class M>
bool give(OrderVoter& voter, Time now, const LinkInfo& from, Bytes frame, Effects& fx) {
  M m;
  if (!wire::decode(frame, m)) return false;
  voter.on(now, from, m, fx);
  return true;
}

bool dispatch(OrderVoter& voter, Time now, const LinkInfo& from, Bytes frame, Effects& fx) {
  return give<wire::Order>(voter, now, from, frame, fx) || give<wire::Ordered>(voter, now, from, frame, fx) ||
         give<wire::GrantTurn>(voter, now, from, frame, fx) ||
         give<wire::Canvass>(voter, now, from, frame, fx) ||
         give<wire::Canvassed>(voter, now, from, frame, fx) ||
         give<wire::Prepare>(voter, now, from, frame, fx) ||
         give<wire::Promise>(voter, now, from, frame, fx) ||
         give<wire::OrderSnapshot>(voter, now, from, frame, fx);
}

wire::Kind kind_of(Bytes frame) {
  wire::Cursor in{frame};
  wire::Kind kind{};
  std::uint32_t fields = 0;
  (void)wire::open_frame(in, kind, fields);
  return kind;
}

}  // namespace

void VoterWorld::send(std::size_t from, std::size_t to, LinkId link, Bytes frame) {
  ++frames_;
  if (muted_[pair(from, to)] || (options_.loss > 0 && rng_.chance(options_.loss))) return;
  if (lose && lose(from, to, kind_of(frame))) return;
  Time when = now_ + options_.delay +
              Duration{static_cast<Duration::rep>(
                  rng_.below(static_cast<std::uint64_t>(options_.jitter.count()) + 1))};
  if (link_delay) when += link_delay(from, to);
  Time& last = last_[pair(from, to)];
  if (options_.overtake == 0 || !rng_.chance(options_.overtake)) last = when = std::max(when, last);
  at(when, to,
     [this, to, link, life = processes_[to]->starts,
      bytes = std::vector<std::byte>{frame.begin(), frame.end()}] {
       const Process& p = *processes_[to];
       const LinkInfo* over =
           p.links.find(link);  // it ends with its link: the next one may be of another life
       if (p.starts != life || !over) return;
       turn(to, [&](OrderVoter& voter, Effects& fx) {
         if (!dispatch(voter, now_, *over, bytes, fx)) judge_.fail("a frame does not parse");
       });
     });
}

void VoterWorld::link_up(std::size_t a, std::size_t b) {
  if (a == b || linked_[pair(a, b)] || severed_[pair(a, b)] || !up(a) || !up(b)) return;
  linked_[pair(a, b)] = linked_[pair(b, a)] = true;
  ++links_;
  for (const auto& [at, to] : {std::pair{a, b}, std::pair{b, a}}) {
    drop_link(at, to);
    LinkUp link;
    link.link = LinkId{static_cast<std::uint32_t>(links_)};
    link.peer = peer(to);
    link.incarnation = processes_[to]->self.incarnation;
    link.flags = processes_[to]->self.flags;
    LinkInfo& info = processes_[at]->links.add(link, now_);
    if (link_delay) info.rtt = 2 * options_.delay + link_delay(a, b) + link_delay(b, a);
    turn(at, [&](OrderVoter& voter, Effects&) { voter.on_link_up(now_, info); });
  }
  copy_payload();
}

void VoterWorld::drop_link(std::size_t at, std::size_t to) {
  Process& p = *processes_[at];
  const LinkInfo* link = p.links.find(peer(to));
  if (!link) return;
  p.links.remove(link->id);
  turn(at, [&](OrderVoter& voter, Effects&) { voter.on_link_down(now_, peer(to)); });
}

// Each end hears of it in its own time.
void VoterWorld::link_down(std::size_t a, std::size_t b) {
  if (!linked_[pair(a, b)]) return;
  linked_[pair(a, b)] = linked_[pair(b, a)] = false;
  for (const auto& [end, to] : {std::pair{a, b}, std::pair{b, a}})
    at(now_ + milliseconds{rng_.below(10)}, end, [this, end, to, life = processes_[end]->starts] {
      if (processes_[end]->starts == life && !linked_[pair(end, to)]) drop_link(end, to);
    });
}

void VoterWorld::cut(std::size_t a, std::size_t b) {
  severed_[pair(a, b)] = severed_[pair(b, a)] = true;
  link_down(a, b);
}
void VoterWorld::mute(std::size_t from, std::size_t to) { muted_[pair(from, to)] = true; }
void VoterWorld::heal() {
  std::fill(severed_.begin(), severed_.end(), false);
  std::fill(muted_.begin(), muted_.end(), false);
  at(now_ + milliseconds{15}, ~std::size_t{}, [this] {
    for (std::size_t a = 0; a < processes_.size(); ++a)
      for (std::size_t b = 0; b < a; ++b) link_up(a, b);
  });
  copy_payload();
}

}  // namespace boato::lab
