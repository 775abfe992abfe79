// SPDX-License-Identifier: Apache-2.0
// The core has no check of its own rights, so every peer here behaves like one whose local check is disabled.
#include "overlay/access/ban_list.hpp"
#include "overlay/core/links/stragglers.hpp"
#include "overlay/interest/topic_interest.hpp"
#include "overlay/stream/have_codec.hpp"
#include "overlay/wire/placeholder.hpp"
#include "tests/core/lifecycle_lab.hpp"

#include <set>

namespace boato::lab {
namespace {

struct Signer {
  PeerId id;
  SignSecret secret{};
};

Signer test_authority() {
  Signer signer;
  toy_crypto().sign_keypair(Key32{9, 9, 9}, signer.id, signer.secret);
  return signer;
}

CoreConfig with_authority() {
  CoreConfig config;
  config.access.authority = test_authority().id;
  return config;
}

class AccessLab : public Lab {
 public:
  explicit AccessLab(const CoreConfig& config = {}) : Lab{0, config} {
    for (std::size_t i = 0; i < overlay_size; ++i) add();
    pass(seconds{5});
  }

  AccessTable::Merge rule(std::size_t at_peer, const Signer& signer, const PeerId& subject,
                          wire::AccessVerb verb, const Rights& rights = {}) {
    const auto merged = at(at_peer).core->add_rule(sign_rule(
        toy_crypto(), at(0).self.network, signer.secret, {subject, signer.id, verb, ++version_, rights, {}}));
    settle(at_peer);
    return merged;
  }
  void grant(std::size_t peer, const Rights& rights) {
    ASSERT_EQ(rule(0, test_authority(), at(peer).self.id, wire::AccessVerb::grant, rights),
              AccessTable::Merge::changed);
    pass(seconds{1});
  }
  Signer signer(std::size_t peer) { return {at(peer).self.id, at(peer).secret}; }

  // As if peer `from` had sent the message to peer `to`.
  template <class M>
  void inject(std::size_t from, std::size_t to, const M& message, const EventRef& body = {}) {
    std::array<std::byte, 512> room{};
    const Bytes envelope = Bytes{room}.first(*wire::encode(message, room));
    at(to).core->on_frame(now(), at(to).core->links().find(at(from).self.id)->id, Flow::control,
                          Frame{envelope, body, false});
    settle(to);
  }

 private:
  std::uint64_t version_ = 0;
};

Rights may(Right right, const std::string& pattern, std::uint64_t expires_us = UINT64_MAX) {
  Rights rights{{}, expires_us};
  rights.patterns.at(static_cast<std::size_t>(right)) = {pattern};
  return rights;
}

TEST(Access, AGrantCoversAPatternOnlyIfItCoversEveryNameOfIt) {
  for (const auto& [granted, wanted] :
       {std::pair{"#", "boato/queue/q"}, {"a/#", "a"}, {"a/#", "a/+/c"}, {"a/+", "a/+"}, {"a/+", "a/b"}})
    EXPECT_TRUE(pattern_covers(granted, wanted)) << granted << ' ' << wanted;
  for (const auto& [granted, wanted] :
       {std::pair{"a/+", "a/#"}, {"a/b", "a/+"}, {"a", "a/b"}, {"a/+", "a"}, {"a/#", "ab"}})
    EXPECT_FALSE(pattern_covers(granted, wanted)) << granted << ' ' << wanted;
}

TEST(Access, ADeniedPeerLosesItsLiveLinksUntilItIsAllowed) {
  AccessLab lab;
  const TopicTag tag = lab.all_subscribe(3);
  lab.rule(0, lab.signer(0), lab.at(3).self.id, wire::AccessVerb::deny);
  lab.pass(milliseconds{500});
  lab.publish(3, tag, "denied");
  lab.pass(seconds{30});
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_EQ(lab.at(i).core->links().find(lab.at(3).self.id), nullptr);
    EXPECT_TRUE(lab.at(i).got.empty());
  }
  EXPECT_EQ(lab.rule(3, lab.signer(3), lab.at(3).self.id, wire::AccessVerb::allow),
            AccessTable::Merge::not_allowed);

  lab.rule(1, lab.signer(1), lab.at(3).self.id, wire::AccessVerb::allow);
  lab.pass(seconds{60});
  lab.publish(3, tag, "allowed");
  lab.pass(seconds{5});
  EXPECT_EQ(times(lab.at(2), "allowed"), 1U);
}

TEST(Access, ANewPeerFetchesMoreRulesThanOnePageHolds) {
  AccessLab lab;
  for (std::uint16_t i = 1; i <= 600; ++i)
    lab.rule(0, lab.signer(0), PeerId{{static_cast<std::uint8_t>(i), static_cast<std::uint8_t>(i >> 8)}},
             wire::AccessVerb::deny);
  const std::size_t late = lab.add();
  lab.pass(seconds{2});
  EXPECT_EQ(lab.at(late).core->access().rules().size(), 600U);
}

TEST(Access, WithAnAuthorityNoOtherPeerMayRule) {
  AccessLab lab{with_authority()};
  EXPECT_EQ(lab.rule(0, lab.signer(0), lab.at(1).self.id, wire::AccessVerb::deny),
            AccessTable::Merge::not_allowed);
  const Signer impostor{test_authority().id, lab.at(0).secret};
  EXPECT_EQ(lab.rule(0, impostor, lab.at(0).self.id, wire::AccessVerb::grant), AccessTable::Merge::forged);
}

TEST(Access, ReceiversRefuseEventsOutsideAGrantAndAfterItsExpiry) {
  AccessLab lab{with_authority()};
  const TopicTag tag = lab.all_subscribe(3);
  lab.grant(1, may(Right::subscribe, "t"));
  lab.grant(3, may(Right::publish, "other"));
  lab.publish(3, tag, "outside");
  lab.pass(seconds{10});
  EXPECT_TRUE(lab.at(1).got.empty());
  EXPECT_FALSE(has_receipt(lab.at(3), 1));

  lab.grant(3, may(Right::publish, "t", lab.at(3).self.wall_us(lab.now() + seconds{30})));
  lab.publish(3, tag, "inside");
  lab.pass(seconds{30});
  lab.publish(3, tag, "expired");
  lab.pass(seconds{10});
  EXPECT_EQ(times(lab.at(1), "inside"), 1U);
  EXPECT_EQ(times(lab.at(1), "expired"), 0U);
}

TEST(Access, NoFrameCarriesAnEventToAPeerThatMayNotSubscribe) {
  AccessLab lab{with_authority()};
  const TopicTag tag = lab.all_subscribe(0);
  lab.grant(0, {{{{"t"}, {"t"}, {}}}, UINT64_MAX});
  lab.grant(1, may(Right::subscribe, "t"));
  lab.grant(2, may(Right::subscribe, "t", lab.at(2).self.wall_us(lab.now() + seconds{5})));
  lab.grant(3, may(Right::subscribe, "other"));
  lab.pass(seconds{5});
  std::set<std::size_t> reached;
  lab.drop = [&](const Lab::Packet& packet, wire::Kind) {
    if (text(packet.body.bytes()).find("secret") != std::string_view::npos) reached.insert(packet.to);
    return false;
  };

  lab.publish(0, tag, "secret");
  lab.pass(seconds{1});
  std::array<std::byte, 64> room{};
  HaveWriter wanted{room};
  const Self& publisher = lab.at(0).self;
  const std::array first{SeqRange{Seq{1}, Seq{1}}};
  ASSERT_TRUE(wanted.add(
      wire::stream_tag(toy_crypto(), lab.at(0).core->topic(tag)->id, publisher.id, publisher.incarnation),
      Seq{}, first));
  for (const std::size_t asker : {2U, 3U}) lab.inject(asker, 0, wire::Pull{tag, wanted.written()});
  lab.pass(seconds{30});

  EXPECT_EQ(reached, std::set<std::size_t>{1});
  EXPECT_EQ(lab.at(0).core->topic(tag)->receivers, 2U);
}

TEST(Access, AFilterMustNotAskAboutEventsOutsideItsGrant) {
  const auto is_allowed = [](const char* filter) {
    return is_confined(*Predicate::parse(filter),
                       [](std::string_view names) { return pattern_covers("dev/1/#", names); });
  };
  const auto where = Predicate::parse("x > 5 OR y = 'a'");
  for (const char* pattern : {"dev/1", "dev/1/#", "dev/1/+/temp"})
    EXPECT_TRUE(is_allowed(topic_interest(pattern, &*where).text().c_str())) << pattern;
  EXPECT_TRUE(is_allowed("$topic = 'dev/2'"));
  for (const char* pattern : {"dev/2", "dev/#", "dev/+/temp"})
    EXPECT_FALSE(is_allowed(topic_interest(pattern, &*where).text().c_str())) << pattern;
  for (const char* filter : {"x > 5", "$topic = 'dev/1' OR x > 5", "$topic IN ('dev/1', 'dev/2') AND x > 5",
                             "$topic <> 'dev/1' AND x > 5"})
    EXPECT_FALSE(is_allowed(filter)) << filter;
}

TEST(Access, APlaceholderWithContentIsNone) {
  SlabPool slabs;
  wire::BatchBuilder builder{slabs.take(1024)};
  wire::EventView event;
  event.payload = bytes("secret");
  ASSERT_TRUE(builder.add(event));
  const Signer signer = test_authority();
  const NetworkId network{};
  const TopicId topic{};
  const EventRef real =
      builder.finish({&toy_crypto(), &signer.secret, &network, &topic, signer.id, Incarnation{1}, Seq{1}});

  const EventRef placeholder = wire::make_placeholder(
      wire::view_of(real.bytes()), 7, [](const auto&) { return false; }, slabs);

  EXPECT_EQ(wire::placeholder_version(*wire::parse_batch(placeholder.bytes())), 7U);
  EXPECT_EQ(text(placeholder.bytes()).find("secret"), std::string_view::npos);
  wire::BatchView unsigned_copy = wire::view_of(real.bytes());
  unsigned_copy.signature = {};
  EXPECT_FALSE(wire::is_placeholder(unsigned_copy));
}

TEST(Access, AnEventCannotBorrowAGrantedNameInAnotherTopic) {
  AccessLab lab{with_authority()};
  const TopicTag tag = lab.all_subscribe(3);
  lab.grant(1, may(Right::subscribe, "t"));
  lab.grant(3, may(Right::publish, "mine"));
  std::array<std::byte, 64> ext{};
  wire::EventView event;
  event.flags = wire::event_with_topic;
  event.ext = Bytes{ext}.first(*wire::encode_ext({.topic = "mine"}, ext));
  wire::BatchBuilder batch{lab.slabs().take(512)};
  ASSERT_TRUE(batch.add(event));
  ASSERT_TRUE(lab.at(3).core->publish(lab.now(), tag, batch, Seq{1}));
  lab.settle(3);
  lab.pass(seconds{5});
  EXPECT_TRUE(lab.at(1).got.empty());
}

TEST(Access, OnlyAnAdministratorDeclaresOrRemovesATopic) {
  AccessLab lab{with_authority()};
  lab.grant(1, may(Right::administer, "t"));
  lab.open(1, Use::publish, Contract{.order = Order::causal});
  lab.open(3, Use::publish, Contract{.order = Order::causal}, "squatted");
  lab.pass(seconds{2});
  ASSERT_TRUE(lab.at(3).core->remove_topic(lab.now(), "t"));
  lab.settle(3);
  lab.open(3, Use::publish);  // a new life of the name
  lab.pass(seconds{30});
  EXPECT_EQ(lab.at(2).core->directory().find("squatted"), nullptr);
  ASSERT_NE(lab.at(2).core->directory().find("t"), nullptr);
  EXPECT_EQ(lab.at(2).core->directory().find("t")->contract.order, Order::causal);

  ASSERT_TRUE(lab.at(1).core->remove_topic(lab.now(), "t"));
  lab.settle(1);
  lab.pass(seconds{2});
  const TopicRecord* left = lab.at(2).core->directory().find("t");
  EXPECT_TRUE(left == nullptr || left->implicit);
}

TEST(Access, ABadSignatureBansItsSenderForAMinute) {
  AccessLab lab;
  auto forged = sign_rule(toy_crypto(), lab.at(0).self.network, lab.at(3).secret,
                          {lab.at(2).self.id, lab.at(1).self.id, wire::AccessVerb::deny, 1, {}, {}});
  lab.all_subscribe(3);
  lab.inject(3, 0, wire::AccessRules{forged, {}});
  for (int second = 0; second < 58; ++second) {
    lab.pass(seconds{1});
    ASSERT_EQ(lab.at(0).core->links().find(lab.at(3).self.id), nullptr) << second;
  }
  EXPECT_FALSE(lab.at(0).core->access().denied(lab.at(2).self.id));
}

TEST(Access, EachOffenceDoublesABan) {
  BanList bans{minutes{1}};
  const PeerId peer{{1}};
  bans.add(Time{}, peer);
  bans.add(Time{seconds{1}}, peer);
  EXPECT_FALSE(bans.holds(Time{minutes{1}}, peer));
  bans.add(Time{minutes{1}}, peer);
  EXPECT_TRUE(bans.holds(Time{seconds{179}}, peer));
  EXPECT_FALSE(bans.holds(Time{minutes{3}}, peer));
}

TEST(Access, AFloodingPublisherIsSlowedAndLosesNothing) {
  CoreConfig config;
  config.access.publisher_events_per_s = 10;
  AccessLab lab{config};
  const TopicTag tag = lab.all_subscribe(3);
  for (int i = 0; i < 200; ++i) lab.publish(3, tag, "flood");
  lab.pass(milliseconds{100});
  EXPECT_LE(lab.at(1).got.size(), 80U);
  lab.pass(seconds{50});
  EXPECT_EQ(lab.at(1).got.size(), 200U);
}

TEST(Access, OneMembersClaimsCauseNoGap) {
  AccessLab lab;
  const TopicTag tag = lab.all_subscribe(2);
  lab.publish(2, tag, "first");
  lab.pass(seconds{1});
  const TopicId id = lab.at(0).core->directory().find(tag)->id;
  std::array<std::byte, 128> room{};
  HaveWriter claims{room};
  ASSERT_TRUE(claims.add(StreamTag{77}, Seq{1000}, {}));
  ASSERT_TRUE(
      claims.add(wire::stream_tag(toy_crypto(), id, lab.at(2).self.id, Incarnation{1}), Seq{1000}, {}));
  for (int i = 0; i < 3; ++i) {
    lab.inject(3, 0, wire::Have{tag, claims.written()});
    lab.pass(seconds{70});
  }
  lab.publish(2, tag, "second");
  lab.pass(seconds{1});
  EXPECT_TRUE(lab.at(0).gaps.empty());
  EXPECT_EQ(times(lab.at(0), "second"), 1U);
  EXPECT_GT((lab.at(0).drops[{DropReason::unconfirmed, PeerId{}}]), 0U);
}

TEST(Stragglers, APublisherWaitsForOneLinkThatIsAboutToLagButNotForLong) {
  AccessLab lab;
  const TopicTag tag = lab.all_subscribe(3);
  PeerCore& publisher = *lab.at(3).core;
  const LinkId link = publisher.links().find(lab.at(1).self.id)->id;
  const MulticastConfig config;
  const auto queue = [&](std::size_t size) { publisher.on_backlog(lab.now(), link, {size}); };

  queue(config.link_straggling_bytes);
  EXPECT_FALSE(publisher.has_room(tag));
  queue(config.link_full_bytes);
  EXPECT_TRUE(publisher.has_room(tag));
  queue(config.link_straggling_bytes);
  lab.pass(config.straggler_wait_max);
  EXPECT_TRUE(publisher.has_room(tag));

  queue(config.link_lagging_bytes + 1);  // it is a slow peer
  queue(0);
  lab.pass(seconds{30});
  queue(config.link_straggling_bytes);
  EXPECT_TRUE(publisher.has_room(tag));
}

}  // namespace
}  // namespace boato::lab
