// SPDX-License-Identifier: Apache-2.0
#include "tools/topo/findings_reader.hpp"

#include "node/util/json_fields.hpp"

#include <algorithm>

namespace boato {
namespace {

NamedId named_in(const JsonFields& fields) { return {fields.text("id"), fields.text("name")}; }

std::vector<NamedId> named_list(const JsonFields& fields, const char* key, std::string& problem) {
  std::vector<NamedId> list;
  for (const Json& entry : fields.list(key, Json::value_t::object))
    list.push_back(named_in({entry, problem}));
  return list;
}

void read_load(const std::string& from, const std::string& to, const JsonFields& link, Findings& findings,
               std::string& problem) {
  if (!link.has("sent_bytes_per_s")) return;
  ReportedLoad load{from,
                    to,
                    link.number("sent_bytes_per_s"),
                    link.number("received_bytes_per_s"),
                    link.number("backlog_bytes"),
                    link.number<std::int64_t>("rtt_us"),
                    link.flag("saturated"),
                    link.list("relays", Json::value_t::string).get<std::vector<std::string>>(),
                    link.list("delayed", Json::value_t::string).get<std::vector<std::string>>()};
  for (const Json& entry : link.list("topics", Json::value_t::object)) {
    const JsonFields topic{entry, problem};
    load.topics.emplace_back(topic.text("topic"), topic.number("bytes_per_s"));
  }
  if (link.flag("inbound")) {
    std::swap(load.from, load.to);
    std::swap(load.sent, load.received);
  }
  ReportedLoad& known = findings.loads.try_emplace(std::minmax(from, to), load).first->second;
  if (std::pair{load.saturated, load.sent} > std::pair{known.saturated, known.sent}) known = std::move(load);
}

void read_loads(const JsonFields& peer, Findings& findings, std::string& problem) {
  const std::string id = peer.text("id");
  for (const Json& entry : peer.list("links", Json::value_t::object)) {
    const JsonFields link{entry, problem};
    read_load(id, link.text("peer"), link, findings, problem);
  }
  for (const Json& entry : peer.list("leaves", Json::value_t::object)) {
    const JsonFields leaf{entry, problem};
    findings.leaves.push_back(named_in(leaf));
    read_load(id, leaf.text("id"), leaf, findings, problem);
  }
}

void read_weak_points(const JsonFields& fields, Findings& findings, std::string& problem) {
  findings.has_weak_points = fields.has("cut_nodes");
  for (const Json& entry : fields.list("cut_nodes", Json::value_t::object)) {
    const JsonFields cut{entry, problem};
    findings.cut_nodes.push_back({{named_in(cut)}, named_list(cut, "cut_off", problem), {}});
  }
  for (const Json& entry : fields.list("single_links", Json::value_t::object)) {
    const JsonFields link{entry, problem};
    WeakSpot spot{named_list(link, "ends", problem), named_list(link, "cut_off", problem), {}};
    for (const Json& end : link.list("ends", Json::value_t::object))
      spot.sites.push_back(JsonFields{end, problem}.text("site"));
    findings.single_links.push_back(std::move(spot));
  }
}

}  // namespace

Findings read_findings(const Json& document, std::string& problem) {
  const JsonFields fields{document, problem};
  Findings findings;
  for (const Json& peer : fields.list("peers", Json::value_t::object))
    read_loads({peer, problem}, findings, problem);
  findings.silent = named_list(fields, "silent", problem);
  read_weak_points(fields, findings, problem);
  findings.has_verdicts = fields.has("subscribers");
  for (const Json& entry : fields.list("subscribers", Json::value_t::object)) {
    const JsonFields each{entry, problem};
    findings.verdicts.push_back({named_in(each), each.flag("answered"), each.text("subscription"),
                                 each.text("verdict"), each.text("detail"), each.number("count")});
  }
  return findings;
}

}  // namespace boato
