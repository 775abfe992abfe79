// SPDX-License-Identifier: Apache-2.0
#include "tools/order/history.hpp"

#include "overlay/link/sodium.hpp"
#include "overlay/membership/topic_record.hpp"
#include "overlay/wire/batch.hpp"

#include <nlohmann/json.hpp>

#include <charconv>

namespace boato {
namespace {

using Json = nlohmann::json;

// How often a topic's name may have been deleted and made again: its streams' tags depend on it.
constexpr std::uint64_t lives_max = 16;

std::string text_in(const Json& line, const char* key) {
  const auto found = line.find(key);
  return found != line.end() && found->is_string() ? found->get<std::string>() : std::string{};
}

std::uint64_t number_in(const Json& line, const char* key) {
  const auto found = line.find(key);
  return found != line.end() && found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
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

Result<void> History::read(std::istream& in, const std::string& name) {
  OrderLog log{name, {}};
  std::size_t number = 0;
  for (std::string text; std::getline(in, text);) {
    ++number;
    if (text.find_first_not_of(" \t\r") == std::string::npos) continue;
    const Json line = Json::parse(text, nullptr, false);
    const std::string t = line.is_object() ? text_in(line, "t") : "";
    if (t.empty())
      return Error{Errc::bad_config,
                   name + ":" + std::to_string(number) +
                       ": this line is not output of 'boato sub --json' (one JSON object per line)"};
    if (t != "event" && t != "gap") continue;
    const std::string publisher = text_in(line, "publisher");
    if (publisher.empty()) continue;  // a gap in the numbers of an ordered topic
    LogEntry entry;
    const std::string topic = text_in(line, "topic"), domain = text_in(line, "domain");
    entry.stream = stream_of(domain.empty() ? topic : domain, publisher, number_in(line, "incarnation"));
    entry.topic = topics_.emplace(topic, static_cast<std::uint32_t>(topics_.size())).first->second;
    entry.line = number;
    entry.gap = t == "gap";
    entry.first = number_in(line, entry.gap ? "first" : "seq");
    entry.last = entry.gap ? number_in(line, "last") : entry.first;
    entry.number = entry.gap ? 0 : number_in(line, "number");
    has_numbers_ = has_numbers_ || entry.number > 0;
    log.entries.push_back(entry);
    const auto after = line.find("after");
    if (after == line.end() || !after->is_array()) continue;
    Named named{{entry.stream, entry.first}, {}};
    for (const Json& cause : *after) {
      named.after.emplace_back();
      if (!cause.is_string() || !read_cause(cause.get<std::string>(), named.after.back()))
        return Error{Errc::bad_config, name + ":" + std::to_string(number) +
                                           ": 'after' must be a list of strings such as \"12345:6\""};
    }
    named_.push_back(std::move(named));
  }
  if (in.bad()) return Error{Errc::bad_config, name + " cannot be read"};  // such as a folder
  if (log.entries.empty())
    return Error{Errc::bad_config, name + " has no events: was it written by 'boato sub --json'?"};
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

const std::vector<EventAt>* History::causes(const EventAt& event) const {
  const auto at = causes_.find(event);
  return at == causes_.end() ? nullptr : &at->second;
}

std::string History::name(const EventAt& event) const {
  const Stream& stream = streams_[event.first];
  return "event " + std::to_string(event.second) + " of " + stream.publisher.substr(0, 8) + " in " +
         stream.topic;
}

}  // namespace boato
