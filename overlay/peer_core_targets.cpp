// SPDX-License-Identifier: Apache-2.0
// Whom events are for: what this peer says of itself, and whom of a topic's members it may mean.
#include "overlay/interest/area.hpp"
#include "overlay/interest/values.hpp"
#include "overlay/multicast/selective/picking.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/topic_state.hpp"
#include "overlay/wire/attributes.hpp"

namespace boato {
namespace {

struct Said {  // by a member, of itself
  std::optional<Place> place;
  std::optional<double> load;
};

std::optional<double> number_in(std::span<const Attribute> attributes, std::string_view name) {
  const Value value = find(Subject{attributes, nullptr}, FieldName{name});
  if (const auto* whole = std::get_if<std::int64_t>(&value)) return static_cast<double>(*whole);
  const auto* real = std::get_if<double>(&value);
  return real ? std::optional{*real} : std::nullopt;
}

Said said_in(Bytes attributes) {
  std::vector<Attribute> list;
  Said said;
  if (!wire::decode_attributes(attributes, list)) return said;
  said.load = number_in(list, "load");
  const auto lat = number_in(list, "lat"), lon = number_in(list, "lon");
  if (lat && lon && on_earth({*lat, *lon})) said.place = Place{*lat, *lon};
  return said;
}

}  // namespace

void PeerCore::on_attributes(Time now) {
  addressee_.set_attributes(self_.attributes);
  untold_attributes_ = true;
  if (now >= attributes_told_ + config_.attributes_every) tell_attributes(now);
  settle(now);
}

void PeerCore::tell_attributes(Time now) {
  untold_attributes_ = false;
  attributes_told_ = now;
  for (auto& topic : topics_) {
    if (!topic->started || !topic->own_roster) continue;
    topic->roster.set_own(now, own_entry(*topic), fx_);
    follow_roster(now, *topic);
    topic->multicast.on_interest(now);
    touch(now, *topic);
  }
}

std::size_t PeerCore::meant(TopicTag tag, std::string_view where, const wire::EventView& event) {
  TopicState* topic = find(tag);
  return topic && topic->started ? topic->multicast.wanting(event, where).size() : 0;
}

std::vector<PeerId> PeerCore::pick(TopicTag tag, Pick how, std::string_view where,
                                   const wire::EventView& event) {
  TopicState* topic = find(tag);
  if (!topic || !topic->started) return {};
  const Said here = said_in(self_.attributes);
  std::vector<TurnCandidate> candidates;
  for (const MemberRecord* member : topic->multicast.wanting(event, where)) {
    TurnCandidate c{member->id, {}, {}, {}, topic->roster.roster().suspected(member->id)};
    const LinkInfo* link = links_.find(member->id);
    if (link && link->rtt > Duration{0}) c.rtt = link->rtt;
    if (member->id == self_.id) c.rtt = Duration{0};
    if (how != Pick::random) {
      const Said there = said_in(member->attributes());
      c.load = there.load;
      if (here.place && there.place) c.metres = metres_between(*here.place, *there.place);
    }
    candidates.push_back(c);
  }
  std::vector<PeerId> keys = in_turn(std::move(candidates), how, rng_);
  // Where events go to everybody nobody says that it took one; and what is for us we have at once.
  if (!keys.empty() && (keys.front() == self_.id || !topic->multicast.selects())) keys.resize(1);
  if (keys.size() > 1) std::erase(keys, self_.id);
  return keys;
}

}  // namespace boato
