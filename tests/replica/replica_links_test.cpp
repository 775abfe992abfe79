// SPDX-License-Identifier: Apache-2.0
#include "overlay/replica/replica_links.hpp"

#include "tests/replica/lab.hpp"

namespace boato {
namespace {

TEST(ReplicaLinks, AMinorityEndsAsSoonAsAQuorumIsLinked) {
  const ReplicaLinksConfig config;
  const wire::ReplicaSet set{std::array{lab::peer(1), lab::peer(2), lab::peer(3)}};
  LinkTable table;
  Effects fx;
  ReplicaLinks links{config, set, lab::peer(9), table};
  const auto no_addresses = [](const PeerId&) { return wire::AddressList{}; };
  Time now{std::chrono::seconds{1}};
  links.start(now);
  links.on_deadline(now, no_addresses, fx);
  now += config.quorum_grace;
  links.on_deadline(now, no_addresses, fx);
  ASSERT_TRUE(links.minority());

  for (const std::uint8_t replica : {std::uint8_t{1}, std::uint8_t{2}}) {
    LinkUp up;
    up.link = LinkId{replica};
    up.peer = lab::peer(replica);
    table.add(up, now);
    links.wake(now);
  }
  links.on_deadline(now, no_addresses, fx);

  EXPECT_FALSE(links.minority());
}

}  // namespace
}  // namespace boato
