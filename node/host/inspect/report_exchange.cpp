// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/report_exchange.hpp"

#include "overlay/wire/records.hpp"

namespace boato {
namespace {

constexpr std::size_t report_part_bytes = std::size_t{32} << 10, report_bytes_max = std::size_t{16} << 20;
constexpr std::size_t question_bytes_max = std::size_t{64} << 10;
constexpr std::size_t delayed_reports_max = 16, leaf_report_bytes_max = std::size_t{64} << 10;
constexpr std::uint64_t leaves_within_us_max = 30'000'000;

}  // namespace

std::shared_ptr<ReportExchange::Round> ReportExchange::ask(
    const std::map<PeerId, report::Question>& questions) {
  std::erase_if(rounds_, [](const auto& entry) { return entry.second.expired(); });
  auto round = std::make_shared<Round>();
  rounds_[++last_query_] = round;
  for (const auto& [id, question] : questions) {
    const LinkInfo* link = core_.links().find(id);
    if (link && (link->flags & wire::flag_reports) == 0) {
      round->unable.insert(id);
    } else if (const auto peer = outbox_.find(id)) {
      round->awaited.try_emplace(id);
      outbox_.send(*peer, {}, wire::Service::reports, wire::ReportQuery{last_query_},
                   bytes(report::encode(question)));
    }
  }
  return round;
}

bool ReportExchange::on_direct(Time now, const DirectMessage& message) {
  if (message.service != wire::Service::reports) return false;
  Bytes body;
  if (wire::ReportPart part; wire::decode(message.body.bytes(), part, &body)) {
    on_part(message.from, part, text(body));
    return true;
  }
  wire::ReportQuery query;
  report::Question question;
  if (!wire::decode(message.body.bytes(), query, &body) || body.size() > question_bytes_max ||
      !report::decode(text(body), question))
    return false;
  if (const auto from = outbox_.sender_of(message)) answer(now, *from, query.query, question);
  return true;
}

void ReportExchange::answer(Time now, const LinkedPeer& asker, std::uint64_t query,
                            const report::Question& question) {
  report::Node node = answerer_(now, asker.id, question);
  std::map<PeerId, report::Question> questions;
  if (question.to_leaves.within_us > 0) {
    report::Question passed{.trace = question.trace, .topic_loads = question.topic_loads};
    if (passed.trace) {
      // The leaf can only check the rights of its parent.
      passed.trace->hides_content |=
          !core_.access().allows(now, asker.id, Right::subscribe, passed.trace->topic);
      passed.trace->members = false;
    }
    for (const LinkId id : core_.leaves())
      if (const LinkInfo* link = core_.links().find(id)) {
        node.of_leaves.push_back({link->peer, names_.find(link->peer), {}});
        questions.emplace(link->peer, passed);
      }
  }
  if (questions.empty() || delayed_.size() >= delayed_reports_max)
    return send_report(asker, query, report::encode(node));
  const Duration within{std::min(question.to_leaves.within_us, leaves_within_us_max)};
  delayed_.push_back({asker, query, std::move(node), ask(questions), now + within});
}

void ReportExchange::step(Time now) {
  std::erase_if(delayed_, [&](Delayed& each) {
    if (!each.round->awaited.empty() && now < each.until) return false;
    for (report::LeafReport& leaf : each.node.of_leaves)
      if (auto reported = each.round->complete.extract(leaf.id);
          reported && reported.mapped().size() <= leaf_report_bytes_max)
        leaf.report = std::move(reported.mapped());
    send_report(each.asker, each.query, report::encode(each.node));
    return true;
  });
  outbox_.flush(now);
}

Time ReportExchange::next_deadline() const {
  Time deadline = outbox_.next_deadline();
  for (const Delayed& each : delayed_) deadline = std::min(deadline, each.until);
  return deadline;
}

void ReportExchange::send_report(const LinkedPeer& to, std::uint64_t query, std::string_view encoded) {
  for (std::size_t offset = 0; offset < encoded.size(); offset += report_part_bytes)
    outbox_.send(to, {}, wire::Service::reports, wire::ReportPart{query, offset, encoded.size()},
                 bytes(encoded.substr(offset, report_part_bytes)));
}

// A report whose link has lost a part never completes.
void ReportExchange::on_part(const PeerId& from, const wire::ReportPart& part, std::string_view body) {
  const auto found = rounds_.find(part.query);
  const std::shared_ptr<Round> round = found == rounds_.end() ? nullptr : found->second.lock();
  if (!round) return;
  const auto report = round->awaited.find(from);
  if (report == round->awaited.end() || part.offset != report->second.size() || part.size > report_bytes_max)
    return;
  report->second += body;
  if (report->second.size() >= part.size) round->complete.insert(round->awaited.extract(report));
}

}  // namespace boato
