// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/tree/cast_ledger.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/multicast/base/bulk.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

// These bound what can bypass the backpressure of one link.
constexpr std::size_t overtaking_bytes_max = std::size_t{32} << 10, overtaking_casts_max = 32;
constexpr int overtaking_topics_max = 16;
// An overdue duty that was overtaken for so long is forgotten. It has long been given to another member.
constexpr Duration overtaken_duty_life = std::chrono::minutes{10};

bool lists_cast(std::span<const wire::CastRun> runs, std::uint64_t number) {
  return std::ranges::any_of(
      runs, [&](const wire::CastRun& run) { return run.first <= number && number <= run.last; });
}

}  // namespace

CastLedger::Line* CastLedger::find(LinkId link) { return const_cast<Line*>(std::as_const(*this).find(link)); }

const CastLedger::Line* CastLedger::find(LinkId link) const {
  const auto at = std::ranges::lower_bound(links_, link);
  return at != links_.end() && *at == link ? lines_.data() + (at - links_.begin()) : nullptr;
}

void CastLedger::on_link_up(LinkId link, bool interleaves) {
  const auto at = std::ranges::lower_bound(links_, link) - links_.begin();
  Line line;
  line.link = link;
  line.arrivals = CastArrivals{interleaves};
  lines_.insert(lines_.begin() + at, std::move(line));
  links_.insert(links_.begin() + at, link);
  due_.insert(due_.begin() + at, never);
}

void CastLedger::on_link_down(LinkId link, std::vector<Duty>& lost) {
  Line* line = find(link);
  if (!line) return;
  while (!line->waiting.empty()) {
    const bool given = line->late > 0;
    Duty duty = line->take();
    if (!given) lost.push_back(std::move(duty));
  }
  set_patient(*line, false);
  const auto at = line - lines_.data();
  lines_.erase(lines_.begin() + at);
  links_.erase(links_.begin() + at);
  due_.erase(due_.begin() + at);
  next_ = earliest();
}

bool CastLedger::may_send(LinkId link) const {
  const Line* line = find(link);
  return line && line->waiting.size() < config_.outstanding_max;
}

bool CastLedger::overtakes(LinkId link, TopicTag topic) const {
  const Line* line = find(link);
  if (!line || !line->arrivals.interleaves() || line->waiting.size() >= 2 * config_.outstanding_max)
    return false;
  std::size_t casts = 0, bytes = 0;
  TopicMask topics;
  for (std::size_t i = 0; i < line->waiting.size(); ++i) {
    const Duty& duty = line->waiting[i].duty;
    topics.add(duty.topic);
    if (topics.size_least() > overtaking_topics_max) return false;
    if (duty.topic != topic) continue;
    bytes += duty.batch.size();
    if (i < line->late || ++casts >= overtaking_casts_max || bytes >= overtaking_bytes_max) return false;
  }
  return casts < line->waiting.size();
}

bool CastLedger::open(LinkId link) const {
  const Line* line = find(link);
  return line && due_[static_cast<std::size_t>(line - lines_.data())] != never;
}

std::uint64_t CastLedger::next_number(LinkId link) const {
  const Line* line = find(link);
  return line ? line->sent + 1 : 0;
}

bool CastLedger::allows_patience(const Line& line, const LinkInfo& link, const Duty& duty) const {
  if (!duty.is_last_hop || (duty.flags & (wire::cast_awaited | wire::cast_takeover)) != 0 ||
      (link.flags & wire::flag_patient) == 0 || link.backlog > 0)
    return false;
  const std::uint64_t untaken =
      line.waiting.empty() ? 0
                           : line.bytes_sent - line.waiting[0].bytes_upto + line.waiting[0].duty.batch.size();
  return line.waiting.size() < config_.patient_casts_max &&
         untaken + duty.batch.size() <= config_.patient_bytes_max;
}

std::uint8_t CastLedger::flags_for(const LinkInfo& link, const Duty& duty) const {
  const Line* line = find(link.id);
  return line && allows_patience(*line, link, duty) ? duty.flags | wire::cast_patient : duty.flags;
}

// The patient CASTs of a line are its newest ones.
void CastLedger::end_patience(Time now, Line& line) const {
  for (std::size_t i = line.waiting.size(); i-- > 0 && std::exchange(line.waiting[i].is_patient, false);) {
    Waiting& cast = line.waiting[i];
    cast.due = std::min(cast.due, now + (cast.due - cast.since) - config_.taken_patient);
  }
}

void CastLedger::ask_for_taken(Time now, TopicTag topic, Effects& fx) {
  for (Line& line : lines_) {
    bool has_topic = false;
    for (std::size_t i = line.waiting.size(); i-- > 0 && line.waiting[i].is_patient;)
      has_topic = has_topic || line.waiting[i].duty.topic == topic;
    if (!has_topic) continue;
    fx.send(line.link, Flow::control, wire::TakenAsk{line.sent});
    end_patience(now, line);
    plan(line);
  }
}

void CastLedger::sent(Time now, const LinkInfo& link, Duty duty) {
  Line* line = find(link.id);
  BOATO_CHECK(line != nullptr);
  // No answer can come within less than a round trip. Every batch would then pass from link to link.
  const Duration longest = std::max(config_.taken_max, link.rtt * 3 / 2);
  const Duration wait =
      duty.in_person ? std::max(4 * link.rtt, config_.taken_in_person)
      : link.rtt == Duration{0}  // not measured yet
          ? config_.taken_max
          : std::clamp(2 * link.rtt + std::chrono::milliseconds{40}, config_.taken_min, longest);
  const bool is_patient = allows_patience(*line, link, duty);
  if (!is_patient) end_patience(now, *line);
  line->bytes_sent += duty.batch.size();
  const Duration leaving = BOATO_MUTANT(213) ? Duration{0} : time_to_hand_on(config_, duty.batch.size());
  const Time due = now + wait + leaving + (is_patient ? config_.taken_patient : Duration{0});
  line->waiting.push_back({++line->sent, line->bytes_sent, due, now, std::move(duty), is_patient});
  plan(*line);
}

bool CastLedger::under_way(LinkId link, TopicTag topic, const EventRef& batch, Seq seq,
                           bool even_overdue) const {
  const Line* line = find(link);
  for (std::size_t i = line && !even_overdue ? line->late : 0; line && i < line->waiting.size(); ++i) {
    const Duty& duty = line->waiting[i].duty;
    if (duty.topic == topic && wire::holds(duty.batch.bytes(), batch.bytes(), seq)) return true;
  }
  return false;
}

void CastLedger::sent_without_duty(LinkId link) {
  Line* line = find(link);
  BOATO_CHECK(line != nullptr);
  ++line->sent;
}

bool CastLedger::judge(const Line& line, const wire::Taken& taken) {
  fates_.clear();
  for (std::size_t i = 0; i < line.waiting.size() && line.waiting[i].number <= taken.upto; ++i)
    fates_.push_back(lists_cast(taken.missing.span(), line.waiting[i].number) ? Fate::lost : Fate::taken);
  return taken.upto <= line.sent;
}

bool CastLedger::judge(const Line& line, const wire::TakenRuns& taken) {
  std::uint64_t highest = taken.declined;
  for (const wire::CastRun& run : taken.runs) highest = std::max(highest, run.last);
  fates_.clear();
  std::size_t first_open = line.waiting.size();
  for (std::size_t i = 0; i < line.waiting.size() && line.waiting[i].number <= highest; ++i) {
    const Waiting& cast = line.waiting[i];
    fates_.push_back(cast.number == taken.declined                ? Fate::lost
                     : lists_cast(taken.runs.span(), cast.number) ? Fate::taken
                                                                  : Fate::open);
    if (fates_[i] == Fate::open) first_open = std::min(first_open, i);
    if (fates_[i] != Fate::taken) continue;
    // A topic keeps its order, so its earlier CASTs found no room in the queue.
    for (std::size_t k = i; k-- > first_open;) {
      const Waiting& earlier = line.waiting[k];
      const bool is_same_topic = earlier.duty.topic == cast.duty.topic;
      if (is_same_topic && fates_[k] == Fate::taken) break;
      const bool is_forgotten = k < line.late && cast.since - earlier.since > overtaken_duty_life;
      if (fates_[k] == Fate::open && (is_same_topic || is_forgotten)) fates_[k] = Fate::lost;
    }
  }
  return highest <= line.sent;
}

void CastLedger::settle(Line& line, std::vector<Duty>& lost) {
  const std::size_t late = line.late;
  const auto lost_before = std::ssize(lost);
  std::size_t first_open = fates_.size();
  for (std::size_t i = fates_.size(); i-- > 0;) {
    if (fates_[i] == Fate::open) {
      if (--first_open != i) line.waiting[first_open] = std::move(line.waiting[i]);
      continue;
    }
    if (i < late) --line.late;
    if (fates_[i] == Fate::taken || i >= late)
      (fates_[i] == Fate::taken ? taken_ : lost).push_back(std::move(line.waiting[i].duty));
  }
  std::reverse(lost.begin() + lost_before, lost.end());
  line.waiting.drop_front(first_open);
  plan(line);
}

void CastLedger::on_lag_ended(LinkId link) {
  Line* line = find(link);
  while (line && line->late > 0) static_cast<void>(line->take());
}

void CastLedger::received(Time now, LinkId link, std::uint64_t number, Effects& fx, std::uint8_t flags) {
  Line* line = find(link);
  if (!line || !line->arrivals.expects(number)) return;
  line->arrivals.add(number);
  ++line->untold;
  if (BOATO_MUTANT(200)) return;  // never says TAKEN: every part is taken over
  // A hole may be a CAST that a full queue has dropped, and its part needs another child.
  const bool is_next = std::exchange(line->last_received, number) + 1 == number;
  const bool is_patient = is_next && (flags & wire::cast_patient) != 0;
  set_patient(*line, is_patient && (line->is_patient || line->tell_at == never));
  const Duration usual = line->flows ? config_.taken_flow : config_.taken_after;
  line->tell_at = std::min(line->tell_at, now + (is_patient ? config_.taken_patient : usual));
  const bool is_awaited = (flags & wire::cast_awaited) != 0 || number <= line->asked_upto;
  if (is_awaited || line->untold >= config_.taken_every || line->arrivals.is_full()) tell(*line, fx);
  plan(*line);
}

void CastLedger::on_asked(LinkId link, std::uint64_t upto, Effects& fx) {
  Line* line = find(link);
  if (!line) return;
  line->asked_upto = upto;
  if (line->tell_at != never) tell(*line, fx);
  plan(*line);
}

void CastLedger::set_patient(Line& line, bool is_patient) {
  if (std::exchange(line.is_patient, is_patient) == is_patient) return;
  patient_lines_ = is_patient ? patient_lines_ + 1 : patient_lines_ - 1;
}

void CastLedger::tell_with_other_frames(Effects& fx) {
  for (std::size_t i = 0, sends = fx.sends().size(); i < sends && patient_lines_ > 0; ++i) {
    Line* line = find(fx.sends()[i].link);
    if (!line || !line->is_patient) continue;
    tell(*line, fx);
    plan(*line);
  }
}

void CastLedger::declined(LinkId link, std::uint64_t number, Effects& fx) {
  Line* line = find(link);
  if (!line || !line->arrivals.expects(number)) return;
  tell(*line, fx, number);
  plan(*line);
}

void CastLedger::tell(Line& line, Effects& fx, std::uint64_t declined) {
  line.flows = line.untold > 1;
  line.untold = 0;
  line.tell_at = never;
  set_patient(line, false);
  line.arrivals.acknowledge(line.link, declined, fx);
}

void CastLedger::tell_all(Effects& fx) {
  for (Line& line : lines_) {
    if (line.tell_at != never) tell(line, fx);
    plan(line);
  }
}

Time CastLedger::earliest() const { return due_.empty() ? never : std::ranges::min(due_); }

void CastLedger::plan(const Line& line) {
  const Time due = line.due();
  const Time was = std::exchange(due_[static_cast<std::size_t>(&line - lines_.data())], due);
  next_ = was == next_ && due > was ? earliest() : std::min(next_, due);
}

// A link with a large share of all that waits has a slow child: the part is given to another one.
bool CastLedger::held_up(Time now, const Line& line, const LinkTable& links) const {
  const LinkInfo* link = links.find(line.link);
  const Waiting& first = line.waiting[line.late];
  // Another child at that site would be behind the same long link. This one is waited for while it answers.
  const auto carries = [&](const LinkInfo& each) { return each.carries(first.duty.topic); };
  if (link && link->other_site && carries(*link)) return true;
  // Several slow transfers show that this peer's own way out is narrow.
  if (link && carries(*link) && std::ranges::count_if(links.all(), carries) > 1) return true;
  if (link && link->other_site && !first.duty.in_person && now - first.since < config_.bulky_wait_max &&
      now - std::max(first.since, link->last_heard) < config_.taken_max)
    return true;
  if (!link || link->lagging || now - first.since >= config_.held_up_max) return false;
  if (link->backlog <= link->repair_backlog + (line.bytes_sent - first.bytes_upto)) return false;
  std::size_t all = 0;
  for (const LinkInfo& l : links.all()) all += l.lagging ? 0 : l.backlog;
  return all >= config_.held_up_bytes && config_.fan_out_large * link->backlog <= 2 * all;
}

void CastLedger::on_deadline(Time now, const LinkTable& links, Effects& fx, std::vector<Overdue>& overdue) {
  for (std::size_t i = 0; i < lines_.size(); ++i) {
    if (due_[i] > now) continue;
    Line& line = lines_[i];
    if (line.tell_at <= now) tell(line, fx);
    for (; line.late < line.waiting.size() && line.waiting[line.late].due <= now; ++line.late) {
      if (held_up(now, line, links)) {
        line.waiting[line.late].due = now + config_.taken_min;
        break;  // those behind it wait as well
      }
      overdue.push_back({line.link, line.waiting[line.late].duty});
    }
    due_[i] = line.due();
  }
  next_ = earliest();
}

std::size_t CastLedger::outstanding() const {
  std::size_t sum = 0;
  for (const Line& line : lines_) sum += line.waiting.size();
  return sum;
}

void CastLedger::check_invariants() const {
  BOATO_CHECK(next_ == earliest());
  BOATO_CHECK(std::cmp_equal(patient_lines_, std::ranges::count_if(lines_, &Line::is_patient)));
  for (std::size_t i = 0; i < lines_.size(); ++i) {
    const Line& line = lines_[i];
    BOATO_CHECK(i == 0 || lines_[i - 1].link < line.link);
    BOATO_CHECK(links_[i] == line.link && due_[i] == line.due());
    BOATO_CHECK(line.waiting.size() <= 2 * config_.outstanding_max);
    BOATO_CHECK(line.late <= line.waiting.size());
    for (std::size_t k = 1; k < line.waiting.size(); ++k)
      BOATO_CHECK(line.waiting[k - 1].number < line.waiting[k].number && line.waiting[k].number <= line.sent);
  }
}

}  // namespace boato
