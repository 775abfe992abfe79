// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/identity/identity_play.hpp"

#include "overlay/core/outbox/outbox_view.hpp"
#include "tools/sim/identity/identity_site.hpp"
#include "tools/sim/process/draw.hpp"

namespace boato::sim {

namespace {

class EpisodePlayer {
 public:
  EpisodePlayer(const IdentityPlan& plan, const RunOptions& options)
      : plan_{plan}, site_{plan, options}, rng_{Rng{options.seed}.fork("episodes")} {}

  IdentitySite& play() {
    site_.start_servers();
    site_.create_topics(nullptr);
    site_.boot(plan_.neighbour());
    each_device([&](std::uint32_t device) { site_.boot(device); });
    for (const Episode episode : plan_.episodes) {
      if (!site_.is_good()) return site_;
      stage_.devices_publish = true;
      linger(3, 10);
      const std::string_view name = episode_names.at(static_cast<std::size_t>(episode));
      world_.trace().log(0, "episode " + std::string{name});
      stage_.oracle.count(name);
      play(episode);
      check_recovery();
    }
    if (plan_.shrinks && site_.is_good()) shrink();
    return site_;
  }

 private:
  struct DeviceImage {
    Lifecycle::Image folder;
    std::array<EventNumber, device_topics.size()> last_accepted;
  };

  void play(Episode episode) {
    switch (episode) {
      case Episode::device_image: return boot_from_image(any_device());
      case Episode::stale_outbox: return return_stale_outbox(any_device());
      case Episode::server_image: return revert_server(any_server());
      case Episode::replica_outage: return miss_boots(any_server(), any_device());
      case Episode::partition: return split_servers();
      case Episode::crash_loop: return crash_in_a_loop();
      case Episode::reused_address: return reuse_address();
      case Episode::disaster: return replace_servers();
    }
  }

  template <class F>
  void each_device(const F& function) {
    for (std::uint32_t device = plan_.servers; device < plan_.floater(); ++device) function(device);
  }
  std::uint32_t any_server() { return static_cast<std::uint32_t>(rng_.below(plan_.servers)); }
  std::uint32_t any_device() {
    return plan_.servers + static_cast<std::uint32_t>(rng_.below(plan_.devices()));
  }
  void linger(int least_s, int most_s) {
    site_.wait(draw_between(rng_, std::chrono::seconds{least_s}, std::chrono::seconds{most_s}));
  }
  void switch_off(std::uint32_t peer) { machines_.crash(peer, rng_.chance(0.5)); }
  void reboot(std::uint32_t peer) {
    switch_off(peer);
    linger(0, 2);
    site_.boot(peer);
    linger(1, 5);
  }
  void name_new_topic() { stage_.new_topic = "new-" + std::to_string(++new_topics_); }

  // The peers of side 1 lose their way to all others.
  void set_partition(bool is_split) {
    Conditions& network = world_.network().conditions();
    network.block(0, 1, is_split);
    network.block(1, 0, is_split);
    for (std::uint32_t peer = 0; !is_split && peer <= plan_.neighbour(); ++peer) network.set_side(peer, 0);
    if (!is_split) world_.end_partition(no_peer);
  }

  // With `is_offline`, the image has events that wait in its outbox.
  DeviceImage take_image(std::uint32_t device, bool is_offline) {
    if (is_offline) {
      world_.network().conditions().set_side(device, 1);
      set_partition(true);
      linger(1, 8);
    }
    switch_off(device);
    set_partition(false);
    return {machines_.take_image(device), stage_.last_accepted[device]};
  }

  void put_back(std::uint32_t device, const DeviceImage& image) {
    switch_off(device);
    machines_.put_back(device, image.folder);
    for (std::size_t topic = 0; topic < device_topics.size(); ++topic)
      stage_.oracle.on_folder_reverted(stage_.last_accepted[device].at(topic), image.last_accepted.at(topic));
    stage_.last_accepted[device] = image.last_accepted;
  }

  void boot_from_image(std::uint32_t device) {
    const DeviceImage image = take_image(device, rng_.chance(0.4));
    for (std::uint64_t left = 2 + rng_.below(4); left > 0; --left) {
      put_back(device, image);
      linger(0, 20);
      site_.boot(device);
      linger(3, 15);
    }
  }

  // Another image takes the place of the one with the waiting events, so no boot in between sends them.
  void return_stale_outbox(std::uint32_t device) {
    const DeviceImage earlier = take_image(device, false);
    site_.boot(device);
    const DeviceImage stale = take_image(device, true);
    put_back(device, earlier);
    for (std::uint64_t left = 20 + rng_.below(6); left > 0; --left) reboot(device);
    put_back(device, stale);
    site_.boot(device);
  }

  void revert_server(std::uint32_t server) {
    switch_off(server);
    const Lifecycle::Image image = machines_.take_image(server);
    for (std::uint64_t left = 1 + rng_.below(3); left > 0; --left) reboot(server);
    linger(5, 30);
    switch_off(server);
    machines_.put_back(server, image);
    linger(0, 20);
    site_.boot(server);
  }

  void miss_boots(std::uint32_t server, std::uint32_t device) {
    switch_off(server);
    for (std::uint64_t left = 1 + rng_.below(4); left > 0; --left) reboot(device);
    linger(0, 20);
    site_.boot(server);
  }

  void split_servers() {
    const std::uint32_t first = any_server();
    for (std::uint64_t i = rng_.below(plan_.servers / 2) + 1; i-- > 0;)
      world_.network().conditions().set_side(static_cast<std::uint32_t>((first + i) % plan_.servers), 1);
    each_device([&](std::uint32_t device) {
      world_.network().conditions().set_side(device, rng_.chance(0.4) ? 1 : 0);
    });
    set_partition(true);
    linger(2, 60);
    name_new_topic();
    linger(5, rng_.chance(0.3) ? 600 : 60);
    set_partition(false);
  }

  // Each process has another address, as in a container.
  void crash_in_a_loop() {
    for (std::uint64_t left = plan_.servers + 1 + rng_.below(4); left > 0; --left) {
      const Address address = address_of(plan_.neighbour() + ++spare_addresses_);
      machines_.replace_key(plan_.floater());
      machines_.machine(plan_.floater()).set_address(address);
      world_.network().transport().route(address, plan_.floater());
      site_.boot(plan_.floater());
      linger(1, 4);
      machines_.crash(plan_.floater(), false);
    }
  }

  void move_neighbour(std::uint32_t address_of_peer) {
    machines_.crash(plan_.neighbour(), false);
    machines_.machine(plan_.neighbour()).set_address(address_of(address_of_peer));
    world_.network().transport().route(address_of(address_of_peer), plan_.neighbour());
    site_.boot(plan_.neighbour());
  }

  void reuse_address() {
    const std::uint32_t server = plan_.servers - 1;
    switch_off(server);
    linger(0, 30);
    move_neighbour(server);
    if (rng_.chance(0.7)) reboot(static_cast<std::uint32_t>(rng_.below(server)));
    linger(10, 40);
    move_neighbour(plan_.neighbour());
    world_.network().transport().route(address_of(server), server);
    site_.boot(server);
  }

  // A device is off, or runs on. It may return before the restore, and it may get a new identity.
  void replace_servers() {
    stage_.new_topic.clear();
    each_device([&](std::uint32_t device) {
      if (rng_.chance(0.3)) return;
      static_cast<void>(take_image(device, rng_.chance(0.7)));
      if (rng_.chance(0.3)) machines_.replace_key(device);
    });
    for (std::uint32_t server = 0; server < plan_.servers; ++server) switch_off(server);
    const IdentitySite::Backup backup = site_.read_disks();
    linger(1, 40);
    for (std::uint32_t server = 0; server < plan_.servers; ++server) {
      machines_.wipe_disk(server);
      machines_.replace_key(server);
    }
    site_.start_servers();
    each_device([&](std::uint32_t device) {
      if (rng_.chance(0.3)) site_.boot(device);
    });
    linger(0, 15);
    site_.create_topics(&backup);
    linger(0, 15);
    each_device([&](std::uint32_t device) { site_.boot(device); });
  }

  std::string first_missing() {
    for (std::uint32_t server = 0; server < plan_.servers; ++server)
      for (std::size_t topic = 0; topic < device_topics.size(); ++topic)
        if (const std::string event = stage_.oracle.first_missing(topic, stage_.readings[server].at(topic));
            !event.empty())
          return "server " + std::to_string(server) + " has not read " + event + " in " +
                 std::string{device_topics.at(topic)};
    return {};
  }

  void check_recovery() {
    linger(5, 15);
    name_new_topic();
    site_.await("resume", [&] {
      return stage_.oracle.has_log_receipt(stage_.new_topic)
                 ? ""
                 : stage_.new_topic +
                       " gives no receipt: " + world_.peer(0).core().obstacle_to(stage_.new_topic);
    });
    stage_.devices_publish = false;
    site_.await("outbox", [&] {
      std::string obstacle;
      each_device([&](std::uint32_t device) {
        for (const OutboxView& view : world_.peer(device).core().outbox())
          if (view.events > 0)
            obstacle =
                "device " + std::to_string(device) + " keeps events of " + view.topic + ": " + view.obstacle;
      });
      return obstacle;
    });
    site_.await("receipt", [&] { return first_missing(); });
    linger(10, 20);
  }

  // The last server has seeds, so only the register tells it that it is alone.
  void shrink() {
    stage_.oracle.count("shrink");
    stage_.new_topic.clear();
    each_device([&](std::uint32_t device) {
      site_.call(device, [](PeerCore& core, Time now) { core.announce_stop(now); });
      linger(1, 2);
      machines_.leave(device);
    });
    const std::uint32_t last = plan_.servers - 1;
    for (std::uint32_t server = 0; server < last && site_.is_good(); ++server) site_.retire(server);
    name_new_topic();
    site_.await("resume", [&] {
      const PeerCore& core = world_.peer(last).core();
      if (!core.joined()) return std::string{"the last server waits for a neighbour"};
      return stage_.oracle.has_log_receipt(stage_.new_topic)
                 ? ""
                 : "the last server gives no receipt: " + core.obstacle_to(stage_.new_topic);
    });
  }

  const IdentityPlan& plan_;
  IdentitySite site_;
  World& world_ = site_.world();
  Lifecycle& machines_ = world_.lifecycle();
  IdentityStage& stage_ = site_.stage();
  Rng rng_;
  std::uint32_t new_topics_ = 0, spare_addresses_ = 0;
};

}  // namespace

Report play_identity(const IdentityPlan& plan, const RunOptions& options) {
  EpisodePlayer player{plan, options};
  IdentitySite& site = player.play();
  const auto& counts = site.stage().oracle.counts();
  Report report;
  report.scenario = "identity";
  report.seed = options.seed;
  report.trace_hash = site.world().trace().hash();
  report.violations = site.world().checkers().verdicts().kept();
  report.notes.assign(counts.begin(), counts.end());
  if (const auto reads = counts.find("reads"); reads != counts.end())
    report.figures.set("deliveries", static_cast<double>(reads->second));
  return report;
}

}  // namespace boato::sim
