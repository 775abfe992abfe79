// SPDX-License-Identifier: Apache-2.0
#include "node/host/observers.hpp"

#include "node/engine/engine.hpp"
#include "node/host/config/identity_file.hpp"
#include "node/host/inspect/health_metrics.hpp"
#include "node/host/inspect/routing_metrics.hpp"
#include "node/util/join_texts.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/directory.hpp"

#include <filesystem>
#include <functional>

namespace boato {
namespace {

// A leaf keeps neither a timeline nor the device list.
std::string node_file_path(const HostParts& parts, const Self& self, const char* name) {
  if (parts.nodes_path.empty() || self.is_leaf()) return {};
  return std::filesystem::path{parts.nodes_path}.replace_filename(name);
}

DeviceService::Setup device_setup(const HostParts& parts, const Self& self) {
  return {parts.settings.core.access.authority, node_file_path(parts, self, "devices"),
          !parts.options.data_dir.empty() || !parts.settings.own_grant.empty(), !parts.options.name.empty()};
}

}  // namespace

Observers::Observers(Time now, PeerCore& core, HostLog& log, const Observed& observed)
    : core_{core},
      log_{log},
      observed_{observed},
      state_log_{now, core, log},
      inspector_(common_, core, observed.connectivity.network(), observed.services.topics().subscriptions(),
                 observed.drops, observed.own.addresses()),
      reporter_(core, device_, observed.connectivity.network(), observed.services.queues(),
                observed.persistence.store(), observed.persistence.healing(), counts_),
      devices_{core, observed.connectivity.network(), log, device_setup(observed.parts, core.self())},
      journal_{log, node_file_path(observed.parts, core.self(), "timeline")},
      reports_{core, names_, std::bind_front(&Observers::answer, this)} {
  if ((core.self().flags & wire::flag_guest) == 0)
    changes_.emplace(now,
                     ChangeWatch::Parts{core, observed.connectivity.network(), loads_, names_,
                                        observed.persistence.store(), journal_},
                     observed.parts.restarted);
  const Settings& settings = observed.parts.settings;
  // With an authority, a new disk means a new identity without a grant, which can create no topic.
  reporter_.set_founds_alone(core.self().role == NodeRole::storage && settings.join.empty() &&
                             settings.core.fleet.expect < 2 && !settings.core.access.authority);
  reporter_.set_limit_source([this] { return tight_limits(); });
}

const NameCache& Observers::names() {
  if (std::exchange(named_links_, core_.links().revision()) == named_links_) return names_;
  const Time since = named_since_;
  for (const LinkInfo& link : core_.links().all()) {
    if (link.since < since) continue;
    names_.add(link.peer, observed_.connectivity.network().name_at(link.id));
    named_since_ = std::max(named_since_, link.since);
  }
  return names_;
}

report::Node Observers::answer(Time now, const PeerId& asker, const report::Question& question) {
  std::ignore = names();
  report::Node node = reporter_.answer(now, asker, question);
  if (const auto& trace = question.trace)
    node.trace = tracer_.answer(
        now, *trace,
        !trace->hides_content && core_.access().allows(now, asker, Right::subscribe, trace->topic));
  if (question.summary) {
    node.key_prints = core_.self().key_prints;
    node.key_fault = observed_.connectivity.key_fault();
    node.tls_fault = join_texts(observed_.connectivity.network().web().problems(), "; ");
  }
  if (question.links) node.links = loads_.links(now);
  if (question.topic_loads) node.topic_loads = loads_.topics(now);
  node.dials = dials_.answer(now, question.dials);
  if (question.changes) node.changes = journal_.answer(node.wall_us, core_.self().id, *question.changes);
  return node;
}

void Observers::on_survey(Time now, const std::vector<NotedProblem>& problems) {
  if (changes_) changes_->on_survey(now, problems);
}

std::vector<Metric> Observers::metrics(Time now) {
  std::vector<Metric> all;
  std::vector<TopicView> topics = core_.topics();
  topic_counters_.add_to(topics, all);
  metrics_.add_to(all);
  add_drop_metrics(inspector_.drops(), all);
  device_.add_metrics(now, all);
  add_routing_metrics(topics, observed_.services.topics().subscriptions(), all);
  add_health_metrics(core_, common_.timings, observed_.persistence.store(), std::move(topics), all);
  return all;
}

TightLimits Observers::tight_limits() const {
  TightLimits limits = core_.tight_limits();
  observed_.connectivity.check_limits(limits);
  observed_.services.check_limits(limits);
  limits.check("bytes in the outbox (outbox.bytes_max)", core_.outbox_bytes(),
               observed_.parts.settings.core.outbox_bytes_max);
  devices_.check_limits(limits);
  DescriptorWatch::check_limit(limits);
  return limits;
}

void Observers::on_notice(Time now, const TopicNotice& notice) {
  state_log_.on_notice(now, notice);
  node_log_.on_notice(now, notice);
  reporter_.on_notice(now, notice);
  if (changes_) changes_->on_notice(now, notice);
  // Nodes of release 0.4.0 compare only incarnations, so the next start gets a higher one.
  const std::string& folder = observed_.parts.options.data_dir;
  if (notice.kind != TopicNotice::Kind::outranked || folder.empty()) return;
  const auto raised = raise_incarnation(folder, Incarnation{notice.number});
  if (!raised || *raised)
    log_.write("identity.outranked",
               {.level = "warn",
                .reason = raised ? "the data folder is older than an earlier run of this peer"
                                 : raised.error().detail});
}

// An unknown topic has no name here, so invented tags fill no rows.
void Observers::on_drop(Time now, const Drop& drop) {
  const TopicRecord* record = drop.topic == TopicTag{} ? nullptr : core_.directory().find(drop.topic);
  const std::string_view topic = record ? std::string_view{record->name} : std::string_view{};
  observed_.drops.add(drop.reason, topic, drop.peer, drop.n);
  const PeerId* peer = drop.peer == PeerId{} ? nullptr : &drop.peer;
  log_.debug(now, "drop", {.peer = peer, .topic = topic, .reason = to_string(drop.reason), .n = drop.n});
  if (drop.reason == DropReason::forged)
    log_.line(now, LinkId{}, "peer.banned",
              {.level = "warn", .peer = peer, .reason = "it sent a bad signature"});
  if (drop.reason == DropReason::unconfirmed)
    log_.line(now, LinkId{}, "gap.unconfirmed",
              {.level = "warn",
               .peer = peer,
               .topic = topic,
               .reason = "only one member has spoken of these events, and nobody has them",
               .n = drop.n});
  if (drop.reason == DropReason::forged && record)
    common_.refusals.add(record->name,
                         Error{Errc::not_allowed, "invalid signature in data from " + to_text(drop.peer)});
}

void Observers::step(Time now) {
  reports_.step(now);
  inspector_.collect_responses(now, names_);
  device_.update(now);
  devices_.step(now, common_.engine->is_closing());
}

void Observers::tick(Time now, bool is_closing) {
  inspector_.on_tick(now);
  descriptors_.tick(now, log_);
  if (is_closing) return;
  state_log_.tick(now);
  node_log_.tick(now);
  reporter_.tick(now);
  std::ignore = names();
  loads_.tick(now);
  if (changes_) changes_->tick(now);
  common_.timings.stored.trim(now);
  common_.timings.ordered.trim(now);
}

}  // namespace boato
