// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/compactor.hpp"

#include "node/engine/api/compaction.hpp"
#include "node/engine/keys/key_service.hpp"
#include "node/engine/topics/unfinished_restore.hpp"
#include "overlay/core/replicas/local_replicas.hpp"
#include "overlay/membership/checkpoint_seal.hpp"
#include "overlay/membership/directory.hpp"

namespace boato {

namespace {

constexpr Duration compaction_look_every = std::chrono::seconds{2},
                   compaction_retry = std::chrono::seconds{10},
                   delayed_compaction_pause = std::chrono::minutes{5};
constexpr CheckpointDriver::Interval compaction_interval{.least = 16, .percent_of_state = 50};  // in events
constexpr std::size_t part_bytes_soft = std::size_t{96} << 10;

struct CompactionDue {
  CheckpointDriver driver{compaction_interval};
  CompactionRules rules{};
  Time not_before{};
  Time again = never;        // It is also due then, wherever the log is.
  std::size_t failures = 0;  // Each makes another replica the endorser.
};
using CompactionSchedule = std::map<TopicTag, CompactionDue>;

bool needs_seal(PeerCore& core, const TopicRecord& record) {
  return !is_sealed(record) && core.local_replicas().can_seal(record.tag);
}

// Leaves the topics in the schedule that this peer must compact, and returns those that are due.
std::vector<TopicTag> update_schedule(PeerCore& core, Time now, CompactionSchedule& schedule) {
  CompactionSchedule before = std::exchange(schedule, {});
  std::vector<TopicTag> topics;
  core.directory().each([&](const TopicRecord& record) {
    const auto rules = is_compacted(record.contract) ? CompactionRules::of(core, record.tag) : std::nullopt;
    const auto standing = rules ? core.local_replicas().standing(record.tag) : std::nullopt;
    if (!standing || standing->minority || !standing->leads) return;
    CompactionDue& due = schedule[record.tag] = std::move(before[record.tag]);
    if (due.rules.generation != rules->generation) {
      due = {};
      due.rules.generation = rules->generation;
    }
    if (std::exchange(due.rules, *rules) != *rules) due.again = now;
    const bool awaits_restore = record.first_number > 1 && standing->number < record.first_number;
    if (now >= due.not_before && (now >= due.again || due.driver.is_due(standing->number) ||
                                  (needs_seal(core, record) && !awaits_restore)))
      topics.push_back(record.tag);
  });
  return topics;
}

// A seal would otherwise end when a summary replaces the configurations behind it.
void renew_seals(PeerCore& core, Time now, const CompactionSchedule& schedule) {
  for (const auto& [tag, due] : schedule)
    if (const TopicRecord* record = core.directory().find(tag);
        record && is_sealed(*record) && sealed_in(*record) < record->configuration())
      core.seal_checkpoints(now, tag);
}

std::optional<LinkedPeer> choose_endorser(const PeerCore& core, TopicTag tag, std::size_t turn) {
  std::vector<LinkedPeer> able;
  if (const TopicRecord* record = core.directory().find(tag))
    for (const PeerId& replica : record->replicas.voters())
      if (const LinkInfo* link = core.links().find(replica); link && (link->flags & wire::flag_endorses) != 0)
        able.push_back({replica, link->id});
  return able.empty() ? std::nullopt : std::optional{able[turn % able.size()]};
}

// The endorser reads the log twice, and may have other requests before this one.
ApiCall<void> write_checkpoint(PeerCommon& peer, Compaction& compaction, TopicTag tag, std::size_t turn,
                               Duration one_scan) {
  std::optional<Digest> endorsed;
  if (const auto endorser = choose_endorser(peer.engine->core(), tag, turn)) {
    EndorsementExchange& exchange = peer.engine->keys().endorsements();
    exchange.ask({*endorser, tag, compaction.terms()});
    const auto has_ended = [&] { return !exchange.awaits_answer(); };
    co_await peer.engine->calls().until(has_ended,
                                        deadline_after(peer, compaction_stall_max + 16 * one_scan));
    endorsed = exchange.answer();
    if (endorsed == Digest{})
      co_return Error{Errc::no_quorum,
                      "the replica " + to_text(endorser->id) + " has not endorsed the checkpoint"};
  }
  co_return co_await compaction.write(endorsed);
}

// An unsealed topic first gets an endorsed checkpoint in place of the one that it has.
ApiCall<void> compact_topic(PeerCommon& peer, const TopicRecord& record, CompactionDue& due) {
  PeerCore& core = peer.engine->core();
  // The record may be gone after the first wait.
  const TopicTag tag = record.tag;
  const std::uint64_t configuration = record.configuration();
  const bool seals = needs_seal(core, record);
  const wire::Endorse terms{0, peer.clock->wall_us(), std::min(part_bytes_soft, peer.payload_max),
                            due.rules.first};
  Compaction compaction{peer, record, due.rules, terms, due.driver};

  const Time began = peer.engine->now();
  auto done = co_await compaction.survey();
  if (done && (compaction.is_worthwhile() || (seals && compaction.may_have_checkpoint())))
    done = co_await write_checkpoint(peer, compaction, tag, due.failures, peer.engine->now() - began);
  if (!done) co_return done;

  if (const TopicRecord* present = core.directory().find(tag);
      seals && present && present->configuration() == configuration)
    core.seal_checkpoints(peer.engine->now(), tag);
  due.driver.set_state_size(compaction.survivors());
  due.driver.count_from(compaction.terms().horizon + due.driver.parts_sent());
  due.again = compaction.was_delayed()
                  ? deadline_after(peer, std::max(due.rules.policy.delay, delayed_compaction_pause))
                  : never;
  co_return {};
}

ApiCall<Digest> endorse_checkpoint(PeerCommon& peer, const TopicRecord& record, wire::Endorse terms) {
  auto rules = CompactionRules::of(peer.engine->core(), record.tag);
  if (!rules || terms.first > rules->first)
    co_return Error{Errc::conflict, "the leader has another record of the topic"};
  rules->first = terms.first;
  terms.part_bytes = std::min<std::uint64_t>(terms.part_bytes, part_bytes_soft);
  CheckpointDriver driver{compaction_interval};
  Compaction compaction{peer, record, *rules, terms, driver};
  const auto surveyed = co_await compaction.survey();
  if (!surveyed) co_return surveyed.error();
  co_return co_await compaction.endorse();
}

void warn_of_compaction(Engine& engine, TopicTag tag, const Error& error) {
  if (const TopicRecord* record = engine.core().directory().find(tag))
    engine.log().line(engine.now(), LinkId{}, "compaction.failed",
                      {.level = "warn", .topic = record->name, .reason = error.detail});
}

Async<> run_compactor(PeerCommon& peer) {
  Engine& engine = *peer.engine;
  for (CompactionSchedule schedule;;) {
    co_await engine.calls().sleep_until(engine.now() + compaction_look_every);
    if (peer.has_older_replicas || unfinished_restore(engine.core().directory())) continue;
    renew_seals(engine.core(), engine.now(), schedule);
    for (const TopicTag tag : update_schedule(engine.core(), engine.now(), schedule)) {
      const TopicRecord* record = engine.core().directory().find(tag);
      if (!record) continue;  // a subscription would create it again
      CompactionDue& due = schedule.at(tag);
      const auto done = co_await compact_topic(peer, *record, due);
      if (done) continue;
      due.driver.begin();
      due.not_before = engine.now() + compaction_retry;
      ++due.failures;
      warn_of_compaction(engine, tag, done.error());
    }
  }
}

// Two peers may wait for each other's endorsement, so this is a task of its own.
Async<> run_endorser(PeerCommon& peer) {
  Engine& engine = *peer.engine;
  EndorsementExchange& exchange = engine.keys().endorsements();
  const auto is_asked = [&] { return exchange.has_request(); };
  for (;;) {
    co_await engine.calls().until(is_asked);
    const EndorsementExchange::Request request = exchange.take_request();
    Result<Digest> digest{Errc::no_such};
    if (const TopicRecord* record = engine.core().directory().find(request.topic))
      digest = co_await endorse_checkpoint(peer, *record, request.terms);
    exchange.reply(request, digest ? *digest : Digest{});
    if (!digest) warn_of_compaction(engine, request.topic, digest.error());
  }
}

}  // namespace

void start_compactor(PeerCommon& peer) {
  peer.engine->calls().start(run_compactor(peer));
  peer.engine->calls().start(run_endorser(peer));
}

}  // namespace boato
