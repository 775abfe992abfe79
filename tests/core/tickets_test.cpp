// SPDX-License-Identifier: Apache-2.0
// A ticket gives a stranger some of its issuer's rights for a while, and shows it nothing else.
#include "overlay/wire/directory_messages.hpp"
#include "overlay/wire/leaf_messages.hpp"
#include "overlay/wire/node_messages.hpp"
#include "tests/core/rules_lab.hpp"

namespace boato::lab {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class TicketLab : public RulesLab {
 public:
  explicit TicketLab(const CoreConfig& config = {}) : RulesLab{2, config} {
    toy_crypto().sign_keypair(Key32{9, 9}, issuer, issuer_secret_);
    apply(0, issuer_grant(issuer, {{{{"t", "chat/#"}, {"t", "chat/#"}, {}}}, today_us + day_us}));
    pass(seconds{1});
  }

  std::vector<std::byte> ticket(const PeerId& holder, const std::string& pattern = "t",
                                Duration lasts = minutes{10}) {
    const std::uint64_t now_us = at(0).self.wall_us(now());
    SignedRule rule{holder, issuer, wire::AccessVerb::grant, now_us, {{{{pattern}, {pattern}, {}}}}, {}};
    rule.rights.expires_us = now_us + static_cast<std::uint64_t>(lasts.count());
    rule.is_ticket = true;
    return sign_rule(toy_crypto(), NetworkId{}, issuer_secret_, rule);
  }
  // The holder's clock says 1970.
  template <class Issue>
  std::size_t join_holder(std::size_t parent, Issue issue) {
    can_dial = [](std::size_t, std::size_t) { return false; };
    const std::size_t holder = add(wire::leaf_flags, parent);
    at(holder).self.holds_ticket = true;
    at(holder).self.addresses = {};
    at(holder).ticket = issue(id(holder));
    can_dial = {};
    pass(seconds{10});
    return holder;
  }
  std::size_t join_holder(std::size_t parent = 0) {
    return join_holder(parent, [&](const PeerId& holder) { return ticket(holder); });
  }
  void renew(std::size_t holder, std::vector<std::byte> renewed) {
    at(holder).ticket = std::move(renewed);
    at(holder).core->present_ticket(at(holder).ticket);
    settle(holder);
  }
  bool is_linked(std::size_t holder) { return at(holder).core->links().size() > 0; }
  CloseReason last_close(std::size_t node) {
    return at(node).closed.empty() ? CloseReason::none : at(node).closed.back().second;
  }
  // The holder sends a frame that its own core would never send.
  template <class Message>
  void inject(std::size_t holder, std::size_t node, const Message& message) {
    std::array<std::byte, 4096> room{};
    const Bytes frame = Bytes{room}.first(*wire::encode(message, room));
    at(node).core->on_frame(now(), at(node).core->links().find(id(holder))->id, Flow::control,
                            {frame, {}, false});
    settle(node);
    pass(seconds{1});
  }

  PeerId issuer;

 private:
  SignSecret issuer_secret_{};
};

TEST(Patterns, TheCommonPatternMatchesWhatBothMatch) {
  const std::array patterns{"#", "a", "b", "+", "a/#", "a/+", "+/b", "a/b", "+/+/c", "a/b/#", "+/#"};
  const std::array names{"a", "b", "a/a", "a/b", "b/b", "a/b/c", "b/a/c", "a/b/c/d"};
  for (const char* one : patterns)
    for (const char* other : patterns) {
      const auto common = common_pattern(one, other);
      for (const char* name : names)
        EXPECT_EQ(common && pattern_covers(*common, name),
                  pattern_covers(one, name) && pattern_covers(other, name))
            << one << " and " << other << " on " << name;
    }
}

TEST(Tickets, HoldersAtTwoParentsAndADeviceExchangeEvents) {
  TicketLab lab;
  const std::size_t reader = lab.join_holder(0), publisher = lab.join_holder(1), device = lab.join_leaf(0);
  lab.open(0, Use::subscribe, Contract{});
  lab.pass(seconds{1});
  for (const std::size_t leaf : {reader, publisher, device}) lab.look_up_topic(leaf);
  const TopicTag tag = lab.open(publisher, Use::publish);
  for (const std::size_t leaf : {reader, device}) lab.open(leaf, Use::subscribe);
  lab.pass(seconds{5});
  lab.publish(publisher, tag, "one");
  lab.publish(publisher, tag, "two");
  lab.pass(seconds{1});

  for (const std::size_t each : {std::size_t{0}, reader, device})
    EXPECT_THAT(ids_of(lab.at(each)), ElementsAre(1, 2));
  EXPECT_THAT(lab.table(reader).rules(), IsEmpty());
  EXPECT_THAT(lab.table(reader).tickets().all(), IsEmpty());
}

TEST(Tickets, ATicketGivesAtMostTheRightsOfItsIssuer) {
  TicketLab lab;
  const std::size_t holder = lab.join_holder(0, [&](const PeerId& id) { return lab.ticket(id, "+/lobby"); });
  for (const std::size_t judge : {std::size_t{0}, std::size_t{1}, holder}) {
    const auto allows = [&](Right right, const char* name) {
      return lab.table(judge).allows(lab.now(), lab.id(holder), right, name);
    };
    EXPECT_TRUE(allows(Right::publish, "chat/lobby"));
    EXPECT_FALSE(allows(Right::publish, "chat/staff") || allows(Right::subscribe, "hotel/lobby") ||
                 allows(Right::administer, "chat/lobby"));
  }
}

TEST(Tickets, AListenerNamesTheFaultOfATicket) {
  const auto refusal = [](auto issue) {
    TicketLab lab;
    const std::size_t holder = lab.join_holder(0, [&](const PeerId& id) { return issue(lab, id); });
    EXPECT_FALSE(lab.is_linked(holder));
    EXPECT_THAT(lab.table(1).tickets().all(), IsEmpty());
    return lab.last_close(0);
  };
  EXPECT_EQ(refusal([](TicketLab&, const PeerId&) { return std::vector<std::byte>{}; }),
            CloseReason::ticket_invalid);
  EXPECT_EQ(refusal([](TicketLab& lab, const PeerId&) { return lab.ticket(RulesLab::device(1)); }),
            CloseReason::ticket_invalid);
  EXPECT_EQ(refusal([](TicketLab& lab, const PeerId& id) {
              std::vector<std::byte> forged = lab.ticket(id);
              forged.back() ^= std::byte{1};
              return forged;
            }),
            CloseReason::ticket_invalid);
  EXPECT_EQ(refusal([](TicketLab& lab, const PeerId& id) { return lab.ticket(id, "t", Duration{0}); }),
            CloseReason::ticket_expired);
  // A grant that the authority has signed is no ticket, and an ordinary grantee is no issuer.
  EXPECT_EQ(refusal([](TicketLab& lab, const PeerId& id) { return lab.grant(id, RulesLab::rights_on("#")); }),
            CloseReason::ticket_invalid);
  EXPECT_EQ(refusal([](TicketLab& lab, const PeerId& id) {
              lab.apply(0, lab.grant(lab.issuer, RulesLab::rights_on("#")));
              return lab.ticket(id);
            }),
            CloseReason::ticket_issuer);
}

TEST(Tickets, ATicketEndsUnlessItIsRenewed) {
  TicketLab lab;
  const std::size_t renewing = lab.join_holder(), idle = lab.join_holder();
  const LinkId link = lab.at(renewing).core->links().all().front().id;
  lab.pass(minutes{5});
  lab.renew(renewing, lab.ticket(lab.id(renewing)));
  lab.pass(minutes{6});

  EXPECT_NE(lab.at(renewing).core->links().find(link), nullptr);
  EXPECT_FALSE(lab.is_linked(idle));
  for (const std::size_t node : {0U, 1U}) {
    EXPECT_NE(lab.table(node).valid_grant(lab.now(), lab.id(renewing)), nullptr);
    EXPECT_FALSE(lab.table(node).holds(lab.id(idle)));
  }
}

TEST(Tickets, ADenialOfTheIssuerEndsItsTickets) {
  TicketLab lab;
  const std::size_t holder = lab.join_holder(1);
  lab.apply(0, lab.denial(lab.issuer));
  lab.pass(seconds{2});
  EXPECT_FALSE(lab.is_linked(holder));
  EXPECT_EQ(lab.last_close(1), CloseReason::ticket_issuer);
  EXPECT_EQ(lab.table(0).valid_grant(lab.now(), lab.id(holder)), nullptr);
}

TEST(Tickets, ATicketNeverReplacesAGrant) {
  TicketLab lab;
  EXPECT_EQ(lab.apply(0, lab.ticket(lab.id(1))), AccessTable::Merge::not_allowed);
  EXPECT_TRUE(lab.table(0).allows(lab.now(), lab.id(1), Right::administer, "#"));
}

TEST(Tickets, ALaterNodeFetchesThemAndAnOlderReleaseGetsNone) {
  TicketLab lab;
  const std::size_t older = lab.join(0, 0, RulesLab::release_0_4), holder = lab.join_holder();
  const std::size_t later = lab.join(), later_older = lab.join(0, 0, RulesLab::release_0_4);
  EXPECT_NE(lab.table(later).valid_grant(lab.now(), lab.id(holder)), nullptr);
  for (const std::size_t node : {older, later_older}) EXPECT_THAT(lab.table(node).tickets().all(), IsEmpty());
}

TEST(Tickets, AHolderLearnsNoNameOrPeerBeyondItsRights) {
  TicketLab lab;
  const std::size_t outsider = lab.join(0, 0, {}, RulesLab::rights_on("secret/plans"));
  lab.apply(0, lab.grant(lab.id(1), {{{{"t", "secret/#"}, {"t", "secret/#"}, {}}}, RulesLab::today_us * 2}));
  const TopicTag secret = lab.open(0, Use::subscribe, Contract{}, "secret/plans");
  const TopicTag tag = lab.open(0, Use::subscribe, Contract{});
  lab.pass(seconds{1});
  lab.open(1, Use::publish);
  std::string heard;
  lab.change = [&](Lab::Packet& packet, wire::Kind) {
    if (packet.to > outsider) heard.append(text(packet.envelope)).append(text(packet.body.bytes()));
  };
  const std::size_t holder = lab.join_holder();
  lab.look_up_topic(holder);
  lab.open(holder, Use::subscribe);
  lab.pass(seconds{5});
  lab.publish(1, tag, "hello");
  lab.inject(holder, 0, wire::LeafWatch{"#", wire::WatchVerb::add});
  lab.inject(holder, 0, wire::AccessFetch{});
  lab.inject(holder, 0, wire::AccessScope{wire::ScopeVerb::ask_rules, {}, UINT64_MAX});
  lab.inject(holder, 0, wire::NameQuery{1, "secret/plans"});
  lab.inject(holder, 0, wire::LeafJoin{secret});
  lab.pass(minutes{1});

  EXPECT_THAT(ids_of(lab.at(holder)), ElementsAre(1));
  EXPECT_NE(heard.find("hello"), std::string::npos);
  EXPECT_EQ(heard.find("secret"), std::string::npos);
  EXPECT_EQ(heard.find(text(view(lab.id(outsider)))), std::string::npos);
}

TEST(Tickets, AHolderCreatesOnlyAFewTopicsAndOnlyWithinItsRights) {
  CoreConfig config;
  config.access.ticket_topics_max = 3;
  TicketLab lab{config};
  const std::size_t holder = lab.join_holder(0, [&](const PeerId& id) { return lab.ticket(id, "chat/#"); });
  for (const char* name : {"elsewhere", "chat/1", "chat/2", "chat/3"})
    lab.open(holder, Use::publish, {}, name);
  lab.pass(seconds{5});
  EXPECT_EQ(lab.at(0).core->directory().find("elsewhere"), nullptr);
  EXPECT_GT(lab.refusals(0), 0U);
  EXPECT_NE(lab.at(0).core->directory().find("chat/3"), nullptr);
  EXPECT_EQ(lab.last_close(0), CloseReason::none);

  lab.open(holder, Use::publish, {}, "chat/4");
  lab.pass(seconds{1});
  EXPECT_EQ(lab.at(0).core->directory().find("chat/4"), nullptr);
  EXPECT_EQ(lab.last_close(0), CloseReason::ticket_limit);
}

}  // namespace
}  // namespace boato::lab
