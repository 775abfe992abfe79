// SPDX-License-Identifier: Apache-2.0
// A link that carries events is pinged five times as often as an idle one, so upkeep must not count as use.
#include "overlay/wire/direct_message.hpp"
#include "tests/sim/engine_site.hpp"

namespace boato::sim {
namespace {

TEST(IdleLinks, StayIdleWhileTheyCarryTheListOfDevices) {
  EngineSite site{2};
  const auto last_work_after = [&](wire::Service service) {
    EXPECT_TRUE(site.core(0).send_direct(site.clock_of(0), site.core(1).self().id, {}, service, bytes("x")));
    site.pass(std::chrono::seconds{1});
    return site.core(1).links().find(site.core(0).self().id)->last_work;
  };
  const Time before = site.core(1).links().find(site.core(0).self().id)->last_work;

  EXPECT_EQ(last_work_after(wire::Service::devices), before);
  EXPECT_GT(last_work_after(wire::Service::responder), before);
}

}  // namespace
}  // namespace boato::sim
