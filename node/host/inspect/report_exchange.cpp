// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/report_exchange.hpp"

#include "overlay/wire/records.hpp"

namespace boato {
namespace {

constexpr std::size_t report_part_bytes = std::size_t{32} << 10, report_bytes_max = std::size_t{16} << 20;
constexpr std::size_t question_bytes_max = 4096;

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
  if (const auto from = outbox_.sender_of(message))
    send_report(*from, query.query, report::encode(answerer_(now, from->id, question)));
  return true;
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
