// SPDX-License-Identifier: Apache-2.0
#include "node/cli/status_summary.hpp"

#include "node/cli/overlay_text.hpp"
#include "node/util/table.hpp"
#include "node/util/text.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace boato {
namespace {

struct Row {
  std::string label;
  std::string value;
};
using Rows = std::vector<Row>;

// A counter that stays zero on a healthy node.
struct Symptom {
  std::string_view counter;
  std::string_view meaning;
};

constexpr Symptom symptoms[] = {
    {"boato_gaps_total{reason=lost}", "events lost"},
    {"boato_gaps_total{reason=refused}", "invalid or oversized events not delivered"},
    {"boato_events_dropped_total{reason=refused}", "events refused outside the receive window"},
    {"boato_publish_refused_total{code=would_block}", "publishes refused by backpressure"},
    {"boato_outbox_dropped_total", "events dropped from the outbox"},
    {"boato_lagging_subscriptions", "subscriptions lagging now"},
    {"boato_handshakes_refused_total", "handshakes refused"},
    {"boato_limit_hits_total{limit=strangers}", "unauthenticated connections over the limit"},
    {"boato_limit_hits_total{limit=links}", "links over the limit"},
    {"boato_limit_hits_total{limit=link_queue}", "reliable queue overflows"},
    {"boato_limit_hits_total{limit=unreliable_queue}", "unreliable queue overflows"},
    {"boato_core_total{counter=lagging}", "times a link lagged"},
    {"boato_core_total{counter=frames_malformed}", "malformed frames"},
    {"boato_core_total{counter=frames_unknown}", "frames of an unknown type"},
    {"boato_core_total{counter=signatures_bad}", "invalid signatures"},
    {"boato_core_total{counter=hops_exceeded}", "frames over the hop limit"},
    {"boato_core_total{counter=casts_undeliverable}", "undeliverable multicasts"},
    {"boato_core_total{counter=streams_refused}", "publisher streams over the limit"},
    {"boato_core_total{counter=held_overflow}", "overflows of the ordering buffer"},
    {"boato_core_total{counter=causes_forgone}", "causal dependencies given up"},
    {"boato_core_total{counter=roster_refused}", "roster updates refused"},
    {"boato_core_total{counter=directory_refused}", "topic records refused"},
    {"boato_core_total{counter=directory_conflicts}", "conflicting topic records"},
};

// Sums the counter `name`. A name without labels covers all its label values.
std::uint64_t total(const Json& counters, std::string_view name) {
  std::uint64_t sum = 0;
  for (const auto& [key, value] : counters.items()) {
    const bool matches = key.starts_with(name) && (key.size() == name.size() || key[name.size()] == '{');
    if (matches && value.is_number_unsigned()) sum += value.get<std::uint64_t>();
  }
  return sum;
}

std::string addresses_in(const Json& status, const char* key) {
  std::string text;
  for (const Json& address : status.value(key, Json::array()))
    if (address.is_string()) text += (text.empty() ? "" : " ") + printable(address.get<std::string>());
  return text.empty() ? "-" : text;
}

Rows overview(const Json& status, const Json& counters) {
  const auto text = [&](const char* key) { return printable(status.value(key, "")); };
  const auto number = [&](const char* key) { return std::to_string(status.value(key, std::uint64_t{0})); };
  const auto count = [&](std::string_view name) { return std::to_string(total(counters, name)); };
  const auto size = [&](std::string_view name) { return rounded_size(total(counters, name)); };
  const std::string listen = addresses_in(status, "listen");
  const std::string advertised = status.contains("advertised") ? addresses_in(status, "advertised") : listen;
  return {
      {"name", text("name")},
      {"id", text("id")},
      {"version", text("version")},
      {"pid", number("pid")},
      {"uptime", rounded_duration(status.value("uptime_s", std::uint64_t{0}))},
      {"network",
       text("network") + (status.value("closed", false) ? ", with a network key" : ", no network key")},
      {"joined", status.value("joined", false) ? "yes" : "no"},
      {"listen", listen == advertised ? listen : listen + ", advertised as " + advertised},
      {"links", number("links") + " (" + count("boato_links{role=active}") + " to overlay neighbours, " +
                    number("relayed_links") + " relayed)"},
      {"peers", count("boato_members") + " known, " + count("boato_core_total{counter=members_gone}") +
                    " declared gone, " + count("boato_core_total{counter=dials_failed}") +
                    " failed connection attempts"},
      {"topics", number("topics")},
      {"subscriptions", number("subscriptions")},
      {"events", count("boato_events_published_total") + " published, " +
                     count("boato_events_received_total") + " received, " +
                     count("boato_events_delivered_total") + " delivered, " +
                     count("boato_events_forwarded_total") + " forwarded"},
      {"traffic", size("boato_wire_bytes_total{direction=in}") + " in, " +
                      size("boato_wire_bytes_total{direction=out}") + " out, " +
                      size("boato_relay_bytes_total") + " relayed for others, " +
                      count("boato_relay_circuits") + " circuits"},
      {"buffers", size("boato_queue_bytes") + " in queues and caches"},
  };
}

void add_device_rows(const Json& status, const Json& counters, Rows& rows) {
  constexpr std::size_t named_max = 8;
  if (status.value("leaf", false))
    rows.push_back({"leaf of", printable(status.value("parent", Json::object()).value("name", "-"))});
  if (const Json leaves = status.value("leaves", Json::array()); !leaves.empty()) {
    std::string names = std::to_string(leaves.size()) + ':';
    for (std::size_t i = 0; i < std::min(leaves.size(), named_max); ++i)
      names += ' ' + printable(leaves[i].value("name", ""));
    rows.push_back({"leaves", names + (leaves.size() > named_max ? " ..." : "")});
  }
  if (const std::uint64_t events = total(counters, "boato_outbox_events"); status.contains("outbox"))
    rows.push_back({"outbox", events == 0
                                  ? "empty"
                                  : std::to_string(events) + " events, " +
                                        rounded_size(total(counters, "boato_outbox_bytes")) + ", oldest " +
                                        rounded_duration(total(counters, "boato_outbox_age_seconds"))});
}

Rows warnings(const Json& status, const Json& counters) {
  Rows rows;
  if (status.value("offline", false))
    rows.push_back({"warning", "this node is offline, and serves only its local clients"});
  else if (!status.value("joined", false))
    rows.push_back({"warning", "this node has not joined an overlay"});
  for (const Json& problem : status.value("problems", Json::array()))
    rows.push_back({"warning", printable(problem.value("detail", ""))});
  if (const std::string reason = status.value("store_reason", ""); !reason.empty())
    rows.push_back({"warning", printable("store " + status.value("store", "") + ": " + reason)});
  for (const Symptom& symptom : symptoms) {
    if (const std::uint64_t count = total(counters, symptom.counter); count > 0)
      rows.push_back({"warning", std::string{symptom.meaning} + ": " + std::to_string(count)});
  }
  return rows;
}

std::string aligned(const Rows& rows) {
  constexpr std::size_t label_width = 13;
  TableRows cells;
  for (Row row : rows) {
    row.label.resize(label_width, ' ');
    cells.push_back({row.label, row.value});
  }
  return table(cells);
}

}  // namespace

std::string status_summary(const Json& status) {
  const Json counters = status.value("counters", Json::object());
  const Rows problems = warnings(status, counters);
  Rows rows = overview(status, counters);
  add_device_rows(status, counters, rows);
  return aligned(rows) + '\n' + (problems.empty() ? "no warnings\n" : aligned(problems));
}

std::vector<std::vector<std::string>> gateway_rows(const Json& gateways) {
  std::vector<std::vector<std::string>> rows{
      {"GATEWAY", "CONNECTIONS", "MESSAGES IN", "MESSAGES OUT", "ADDRESSES"}};
  for (const Json& gateway : gateways) {
    std::vector<std::string>& row = rows.emplace_back(1, printable(gateway.value("protocol", "")));
    for (const char* key : {"connections", "messages_in", "messages_out"})
      row.push_back(std::to_string(gateway.value(key, std::uint64_t{0})));
    row.emplace_back();
    for (const Json& address : gateway.value("listen", Json::array()))
      if (address.is_string())
        row.back() += (row.back().empty() ? "" : " ") + printable(address.get<std::string>());
  }
  return rows;
}

}  // namespace boato
