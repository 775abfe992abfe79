// SPDX-License-Identifier: Apache-2.0
#include "tools/order/history.hpp"

#include "node/util/json_fields.hpp"
#include "node/util/json_reader.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/membership/topic_record.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>
#include <charconv>

namespace boato {
namespace {

// How often a topic's name may have been deleted and made again: its streams' tags depend on it.
constexpr std::uint64_t lives_max = 16;
constexpr std::size_t labels_max = 1024;

// The checks do not read the payload, so one of another type is no error.
std::string label_in(const Json& item) {
  constexpr std::size_t label_bytes_max = 32;
  const auto payload = item.find("payload");
  std::string word = payload != item.end() && payload->is_string() ? payload->get<std::string>() : "";
  return word.size() <= label_bytes_max && word.find_first_of(" ,\t\n") == std::string::npos ? word : "";
}

// Removes the last `count` events of an optimistic subscriber, which has only one topic.
void undo_events(OrderLog& log, std::uint64_t count) {
  auto from = log.entries.end();
  while (count > 0 && from != log.entries.begin()) count -= (--from)->gap ? 0 : 1;
  log.entries.erase(std::remove_if(from, log.entries.end(), [](const LogEntry& entry) { return !entry.gap; }),
                    log.entries.end());
}

// "TAG:SEQ"
bool read_cause(const std::string& text, std::pair<std::uint64_t, std::uint64_t>& cause) {
  const char *at = text.data(), *end = at + text.size();
  const auto tag = std::from_chars(at, end, cause.first);
  if (tag.ec != std::errc{} || tag.ptr == end || *tag.ptr != ':') return false;
  const auto seq = std::from_chars(tag.ptr + 1, end, cause.second);
  return seq.ec == std::errc{} && seq.ptr == end;
}

}  // namespace

std::uint32_t History::stream_of(const std::string& topic, const std::string& publisher,
                                 std::uint64_t incarnation) {
  const auto [at, added] =
      by_name_.emplace(std::pair{topic, std::pair{publisher, incarnation}}, streams_.size());
  if (added) streams_.push_back({topic, publisher, incarnation});
  return at->second;
}

void History::add_entry(const JsonFields& fields, bool gap, std::size_t line, OrderLog& log) {
  for (const char* key : {"topic", "publisher", gap ? "first" : "seq", gap ? "last" : "seq"})
    fields.require(key);
  LogEntry entry;
  const std::string topic = fields.text("topic"), domain = fields.text("domain");
  entry.stream =
      stream_of(domain.empty() ? topic : domain, fields.text("publisher"), fields.number("incarnation"));
  entry.topic = topics_.emplace(topic, static_cast<std::uint32_t>(topics_.size())).first->second;
  entry.line = line;
  entry.gap = gap;
  entry.first = fields.number(gap ? "first" : "seq");
  entry.last = gap ? fields.number("last") : entry.first;
  entry.number = gap ? 0 : fields.number("number");
  if (!gap && entry.first == 0) fields.refuse("seq", "must be at least 1");
  has_numbers_ = has_numbers_ || entry.number > 0;
  log.entries.push_back(entry);
  if (!fields.has("after")) return;
  Named& named = named_.emplace_back(Named{{entry.stream, entry.first}, {}});
  for (const Json& cause : fields.list("after", Json::value_t::string))
    if (!read_cause(cause.get<std::string>(), named.after.emplace_back()))
      fields.refuse("after", "must be a list of strings such as \"12345:6\"");
}

Result<void> History::read(JsonReader& in) {
  OrderLog log{in.name(), {}};
  bool optimistic = false, has_items = false;
  std::uint64_t undecided = 0;  // the last events, if the subscriber is optimistic
  while (true) {
    const auto next = in.next("a line of 'boato sub --json'");
    if (!next) return next.error();
    if (!*next) break;
    std::string problem;
    const JsonFields fields{**next, problem};
    const std::string t = fields.text("t");
    if (t.empty()) return in.error("this line is not output of 'boato sub --json': it has no field 't'");
    has_items = has_items || t == "event" || t == "gap";
    if (t == "event") {
      add_entry(fields, false, in.line(), log);
      if (const LogEntry& entry = log.entries.back(); labels_.size() < labels_max)
        labels_.emplace(EventAt{entry.stream, entry.first}, label_in(**next));
      undecided = log.entries.back().number == 0 ? undecided + 1 : 0;
    } else if (t == "gap" && fields.has("publisher")) {  // other gaps are in the numbers of an ordered topic
      add_entry(fields, true, in.line(), log);
    } else if (t == "rollback") {
      undo_events(log, std::min(undecided, fields.number("events")));
      optimistic = true;
      undecided = 0;
    } else if (t == "status" && fields.text("state") == "decided") {
      optimistic = true;
      undecided = fields.number("behind");
    }
    if (!problem.empty()) return in.error(problem);
  }
  if (!has_items)
    return Error{Errc::bad_config, in.name() + " has no events: was it written by 'boato sub --json'?"};
  if (optimistic) undo_events(log, undecided);
  has_numbers_ = has_numbers_ || optimistic;
  logs_.push_back(std::move(log));
  return {};
}

void History::resolve() {
  const Crypto& crypto = sodium_crypto();
  std::map<std::uint64_t, std::uint32_t> by_tag;
  for (std::uint32_t i = 0; i < streams_.size(); ++i) {
    PeerId publisher;
    if (!from_text(streams_[i].publisher, publisher)) continue;
    for (std::uint64_t life = 0; life < lives_max; ++life) {
      const TopicId topic = topic_id(crypto, streams_[i].topic, life);
      by_tag[wire::stream_tag(crypto, topic, publisher, Incarnation{streams_[i].incarnation}).raw()] = i;
    }
  }
  for (const Named& named : named_)
    for (const auto& [tag, seq] : named.after)
      if (const auto stream = by_tag.find(tag); stream != by_tag.end())
        causes_[named.event].emplace_back(stream->second, seq);
}

void History::add_causes(std::uint32_t stream, std::uint64_t first, std::uint64_t last,
                         std::vector<EventAt>& out) const {
  for (auto at = causes_.lower_bound({stream, first});
       at != causes_.end() && at->first <= EventAt{stream, last}; ++at)
    out.insert(out.end(), at->second.begin(), at->second.end());
}

std::string History::label(const EventAt& event) const {
  const auto at = labels_.find(event);
  return at == labels_.end() ? std::string{} : at->second;
}

std::string History::name(const EventAt& event) const {
  const Stream& stream = streams_[event.first];
  return "event " + std::to_string(event.second) + " of " + stream.publisher.substr(0, 8) + " in " +
         stream.topic;
}

}  // namespace boato
