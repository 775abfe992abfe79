// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/start_survey.hpp"

#include "overlay/membership/directory.hpp"
#include "overlay/roster/roster.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace boato {
namespace {

using SurveyMoment = std::chrono::duration<Duration::rep, std::centi>;
constexpr Duration survey_margin_least = std::chrono::milliseconds{10};
// Events within the margin count as new. Those in the rest of a longer margin are of unknown age.
constexpr Duration survey_margin_passed_max = std::chrono::milliseconds{500};
constexpr Duration survey_drift_passed_max = std::chrono::milliseconds{400};
constexpr Duration survey_asks_again_after = std::chrono::seconds{1};
constexpr Duration survey_polls_every = std::chrono::milliseconds{100};
// After a reconnection, the members of a topic take a moment to link to each other.
constexpr Duration survey_members_link_within = std::chrono::seconds{3};
constexpr Duration survey_suspension_least = std::chrono::seconds{1};
constexpr std::size_t survey_members_max = 8;
// The clocks of two hosts may run 2 % apart.
constexpr Duration::rep clock_drift_divisor = 50;

std::uint64_t ticks_of(Time time) { return static_cast<std::uint64_t>(time.time_since_epoch().count()); }
Time time_of_ticks(std::uint64_t ticks) { return Time{Duration{static_cast<Duration::rep>(ticks)}}; }

void merge_position(StartEvidence& evidence, const PastPosition& position, bool is_first_hand) {
  StartEvidence::Bounds& bounds = evidence.streams[position.stream];
  if (is_first_hand)
    bounds = {position.least, position.most, true};
  else if (!bounds.is_first_hand)
    bounds = {std::max(bounds.least, position.least), std::max(bounds.most, position.most)};
}

}  // namespace

std::shared_ptr<StartEvidence> StartSurvey::open(Time now, TopicTag topic, Time called_at,
                                                 std::uint64_t called_us) {
  const Time moment = std::chrono::floor<SurveyMoment>(called_at);
  Survey& survey = surveys_[{topic, moment}];
  if (!survey.evidence) survey = {std::make_shared<StartEvidence>(), called_us, now};
  due_ = now;
  return survey.evidence;
}

void StartSurvey::cancel(TopicTag topic) {
  surveys_.erase(surveys_.lower_bound({topic, Time::min()}), surveys_.upper_bound({topic, never}));
}

bool StartSurvey::step(Time now) {
  if (now < due_) return false;
  for (auto at = surveys_.begin(); at != surveys_.end();) {
    const TopicRecord* record = core_.directory().find(at->first.first);
    const bool has_ended =
        !record || at->second.evidence.use_count() == 1 || advance(now, at->first, at->second, *record);
    at = has_ended ? surveys_.erase(at) : std::next(at);
  }
  due_ = surveys_.empty() ? never : now + survey_polls_every;
  return true;
}

std::vector<PeerId> StartSurvey::witnesses_of(const TopicRecord& record, const StartEvidence& evidence,
                                              bool dials) const {
  std::vector<PeerId> peers{record.replicas.voters().begin(), record.replicas.voters().end()};
  if (!record.replicas.has(core_.self().id)) peers.push_back(core_.self().id);
  const Roster* roster = record.replicas.empty() ? core_.roster(record.tag) : nullptr;
  std::size_t members = 0;
  for (const LinkInfo& link : core_.links().all()) {
    const bool is_member = roster && roster->find(link.peer) && !link.leads_to_leaf();
    if (!record.replicas.has(link.peer) &&
        (evidence.awaited.contains(link.peer) || (is_member && members++ < survey_members_max)))
      peers.push_back(link.peer);
  }
  for (const PeerId& publisher : evidence.awaited)
    if (dials && roster && roster->find(publisher) && std::ranges::count(peers, publisher) == 0)
      peers.push_back(publisher);
  return peers;
}

bool StartSurvey::advance(Time now, const Key& key, Survey& survey, const TopicRecord& record) {
  // A witness that has become a replica since its answer must be asked again.
  if (std::exchange(survey.configuration, record.configuration()) != record.configuration()) {
    survey.witnesses.clear();
    survey.quorum_at = never;
  }
  std::size_t replicas = 0, silent = 0;
  const bool dials = now - survey.began_at < survey_members_link_within;
  for (const PeerId& peer : witnesses_of(record, *survey.evidence, dials)) {
    Witness& witness = survey.witnesses[peer];
    // An earlier answer may be older than the publisher's first event.
    if (survey.evidence->awaited.contains(peer) && !record.replicas.has(peer) && !witness.awaited_since)
      witness = {.margin = witness.margin, .awaited_since = now};
    // Release 0.4.0 does not answer, and a subscription must not wait for its upgrade.
    const LinkInfo* link = core_.links().find(peer);
    const bool counts = witness.has_answered || (link && (link->flags & wire::flag_ranks) == 0);
    replicas += counts && record.replicas.has(peer) ? 1 : 0;
    silent += counts ? 0 : 1;
    if (!counts && now >= witness.ask_at) ask(now, key, survey, peer, witness);
  }
  const bool has_links =
      std::min(core_.in_touch_since(), survey.began_at) <= now - survey_members_link_within;
  if (record.replicas.empty() ? silent > 0 || !has_links : replicas < record.replicas.quorum()) return false;
  survey.quorum_at = std::min(survey.quorum_at, now);
  const bool has_doubt = !record.replicas.empty() && narrow_bounds(survey, record);
  if (has_doubt && silent > 0 && now - survey.quorum_at < survey_members_link_within) return false;
  // The number holds for the earliest possible time of the call. Events of unknown age have higher numbers.
  survey.evidence->is_number_final =
      survey.evidence->number && !has_doubt &&
      std::cmp_greater_equal(
          std::ranges::count_if(survey.witnesses,
                                [](const auto& witness) { return witness.second.has_number; }),
          record.replicas.quorum());
  survey.evidence->is_complete = true;
  ++survey.evidence->revision;
  return true;
}

// Any quorum has every stored event, so the quorum with the lowest bound decides. A replica that has
// restarted cannot date its events, and then does not count.
bool StartSurvey::narrow_bounds(Survey& survey, const TopicRecord& record) {
  bool has_doubt = false;
  std::vector<Seq> answers;
  for (auto& [stream, bounds] : survey.evidence->streams) {
    if (bounds.least == bounds.most) continue;
    answers.clear();
    for (const auto& [peer, witness] : survey.witnesses) {
      const auto most = witness.most.find(stream);
      if (witness.has_answered && record.replicas.has(peer))
        answers.push_back(most == witness.most.end() ? Seq{} : most->second);
    }
    std::ranges::sort(answers);
    if (const std::size_t quorum = record.replicas.quorum(); answers.size() >= quorum)
      bounds.most = std::max(bounds.least, answers[quorum - 1]);
    has_doubt = has_doubt || bounds.least < bounds.most;
  }
  return has_doubt;
}

void StartSurvey::ask(Time now, const Key& key, const Survey& survey, const PeerId& peer, Witness& witness) {
  const LinkInfo* link = core_.links().find(peer);
  if (!link && peer != core_.self().id) {  // The attempt to send dials the peer.
    if (now < witness.dial_at) return;
    witness.dial_at = now + survey_asks_again_after;
  }
  witness.margin = std::max(witness.margin, survey_margin_least + (link ? 2 * link->rtt : Duration{0}));
  const Duration age = now - key.second;
  const Duration drift = peer == core_.self().id ? Duration{0} : age / clock_drift_divisor;
  const Duration margin = witness.margin + drift;
  // The monotonic clock stands still while the host is suspended. A step of the wall clock looks the same.
  const Duration wall_age{static_cast<Duration::rep>(clock_.wall_us() - survey.called_us)};
  queue::Buffer body;
  queue::Writer out{body};
  out.numbers(false, ticks_of(key.second), ticks_of(now));
  out.duration(witness.margin);
  out.duration((wall_age > age + survey_suspension_least ? wall_age : age) + margin);
  // A witness whose clock runs slower finds the call later than its age says.
  out.duration(age + std::min(margin, survey_margin_passed_max) -
               std::max(drift - survey_drift_passed_max, Duration{0}));
  if (core_.send_direct(now, peer, key.first, wire::Service::starts, body))
    witness.ask_at = now + survey_asks_again_after + witness.margin;
}

void StartSurvey::answer(Time now, const DirectMessage& question, const Echo& echo, Duration oldest,
                         Duration newest) {
  // A peer that may not read the topic learns nothing, and does not wait for this one.
  const PastPositions past =
      core_.past_positions(now, question.topic, question.from, now - oldest, now - newest)
          .value_or(PastPositions{});
  queue::Buffer body;
  queue::Writer out{body};
  out.numbers(true, echo.called_at, echo.asked_at);
  out.duration(echo.margin);
  out.numbers(past.is_intact_replica, past.number.has_value(), past.number.value_or(0));
  for (const PastPosition& position : past.streams)
    out.numbers(position.stream.raw(), position.least.raw(), position.most.raw() - position.least.raw());
  core_.send_direct(now, question.from, question.topic, wire::Service::starts, body);
}

bool StartSurvey::on_answer(Time now, const DirectMessage& message, const Echo& echo, queue::Reader& in) {
  constexpr std::uint64_t seq_max = std::uint64_t{1} << 62;
  const bool is_intact_replica = in.flag();
  const bool has_number = in.flag();
  const std::uint64_t number = in.at_most(seq_max);
  std::vector<PastPosition> positions;
  while (in.ok() && in.left() > 0) {
    const StreamTag stream{in.number()};
    const Seq least{in.at_most(seq_max)};
    positions.push_back({stream, least, Seq{least.raw() + in.at_most(seq_max)}});
  }
  if (!in.done()) return false;
  const auto survey = surveys_.find({message.topic, time_of_ticks(echo.called_at)});
  const TopicRecord* record = core_.directory().find(message.topic);
  if (survey == surveys_.end() || !record) return true;
  const auto asked = survey->second.witnesses.find(message.from);
  if (asked == survey->second.witnesses.end() || asked->second.has_answered ||
      time_of_ticks(echo.asked_at) < asked->second.awaited_since)
    return true;
  Witness& witness = asked->second;
  due_ = now;
  if (time_of_ticks(echo.asked_at) < now - echo.margin) {
    if (echo.margin != witness.margin) return true;
    witness.margin *= 4;
    witness.ask_at = now;
    return true;
  }
  const bool is_replica = record->replicas.has(message.from);
  witness.has_answered = is_intact_replica || !is_replica;
  const bool knows_all = is_replica ? is_intact_replica : record->replicas.empty();
  const StreamTag own = wire::stream_tag(*core_.self().crypto, record->id, message.from, message.incarnation);
  StartEvidence& evidence = *survey->second.evidence;
  for (PastPosition& position : positions) {
    // Replicas may date the events that their publisher cannot. Other members are no better witnesses.
    const bool is_first_hand =
        position.stream == own && (position.least == position.most || record->replicas.empty());
    if (!knows_all) position.most = position.least;
    if (knows_all && is_replica) witness.most[position.stream] = position.most;
    merge_position(evidence, position, is_first_hand);
  }
  witness.has_number = knows_all && has_number;
  if (witness.has_number) evidence.number = std::max(evidence.number.value_or(0), number);
  ++evidence.revision;
  return true;
}

bool StartSurvey::on_message(Time now, const DirectMessage& message) {
  queue::Reader in{message.body.bytes()};
  const bool is_answer = in.flag();
  Echo echo;
  in.numbers(echo.called_at, echo.asked_at);
  echo.margin = in.duration();
  if (is_answer) return on_answer(now, message, echo, in);
  const Duration oldest = in.duration(), newest = in.duration();
  if (!in.done() || oldest < newest) return false;
  answer(now, message, echo, oldest, newest);
  return true;
}

}  // namespace boato
