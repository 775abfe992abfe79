// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/mutation/fault_scenes.hpp"

#include "overlay/base/check.hpp"
#include "tools/sim/mutation/causal_scenes.hpp"
#include "tools/sim/mutation/disk_scenes.hpp"
#include "tools/sim/mutation/filter_scenes.hpp"
#include "tools/sim/mutation/multicast_scenes.hpp"
#include "tools/sim/mutation/restart_scenes.hpp"
#include "tools/sim/mutation/roster_scenes.hpp"
#include "tools/sim/mutation/total_scenes.hpp"
#include "tools/sim/mutation/uniform_scenes.hpp"

#include <algorithm>
#include <array>

namespace boato::sim {

namespace {

struct Scene {
  std::string_view name, text;
};

constexpr std::array scenes{
    Scene{"calm", multicast_scenes::calm},
    Scene{"dying-relays", multicast_scenes::dying_relays},
    Scene{"vanishing", multicast_scenes::vanishing},
    Scene{"split", roster_scenes::split},
    Scene{"late-leave", roster_scenes::late_leave},
    Scene{"false-alarm", roster_scenes::false_alarm},
    Scene{"short-pauses", roster_scenes::short_pauses},
    Scene{"bulky", multicast_scenes::bulky},
    Scene{"heavy", multicast_scenes::heavy},
    Scene{"many-lives", multicast_scenes::many_lives},
    Scene{"long-apart", multicast_scenes::long_apart},
    Scene{"long-alone", multicast_scenes::long_alone},
    Scene{"too-late", multicast_scenes::too_late},
    Scene{"unreliable", multicast_scenes::unreliable},
    Scene{"mass-crash", multicast_scenes::mass_crash},
    Scene{"lone-witness", roster_scenes::lone_witness},
    Scene{"jury", roster_scenes::jury},
    Scene{"run-of-dead", roster_scenes::run_of_dead},
    Scene{"news-in-storm", roster_scenes::news_in_storm},
    Scene{"quick-leave", roster_scenes::quick_leave},
    Scene{"late-answers", multicast_scenes::late_answers},
    Scene{"liars", multicast_scenes::liars},
    Scene{"together", restart_scenes::together},
    Scene{"sleepers", restart_scenes::sleepers},
    Scene{"readers", restart_scenes::readers},
    Scene{"strangers", restart_scenes::strangers},
    Scene{"filters", filter_scenes::filters},
    Scene{"filters-busy", filter_scenes::filters_busy},
    Scene{"filters-liars", filter_scenes::filters_liars},
    Scene{"refilters", filter_scenes::refilters},
    Scene{"filters-lost", filter_scenes::filters_vanishing},
    Scene{"filters-crash", filter_scenes::filters_crash},
    Scene{"filters-heirs", filter_scenes::filters_heirs},
    Scene{"filters-apart", filter_scenes::filters_apart},
    Scene{"filters-alone", filter_scenes::filters_alone},
    Scene{"filters-disk", filter_scenes::filters_disk},
    Scene{"rush", filter_scenes::rush},
    Scene{"targets", filter_scenes::targets},
    Scene{"causal", causal_scenes::causal},
    Scene{"causal-joiners", causal_scenes::joiners},
    Scene{"causal-loose", causal_scenes::causal_unreliable},
    Scene{"domains", causal_scenes::domains},
    Scene{"disks", disk_scenes::disks},
    Scene{"past", disk_scenes::past},
    Scene{"lost-disk", disk_scenes::lost_disk},
    Scene{"past-causal", disk_scenes::past_causal},
    Scene{"usurpers", disk_scenes::usurpers},
    Scene{"wiped", disk_scenes::wiped},
    Scene{"total", total_scenes::total},
    Scene{"dying-voters", total_scenes::dying_voters},
    Scene{"returning-voters", total_scenes::returning_voters},
    Scene{"glances", total_scenes::glances},
    Scene{"total-disks", total_scenes::total_disks},
    Scene{"replaced-voters", total_scenes::replaced_voters},
    Scene{"centralised", total_scenes::centralised},
    Scene{"uniform", uniform_scenes::uniform},
    Scene{"uniform-joiners", uniform_scenes::uniform_joiners},
};

}  // namespace

Scenario fault_scene(std::string_view name) {
  const auto scene = std::ranges::find(scenes, name, &Scene::name);
  BOATO_CHECK(scene != scenes.end());
  ScenarioError error;
  auto parsed = parse_scenario(scene->text, std::string{name}, error);
  BOATO_CHECK(parsed.has_value());
  parsed->name = name;
  return std::move(*parsed);
}

}  // namespace boato::sim
