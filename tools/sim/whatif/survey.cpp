// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/whatif/survey.hpp"

#include "node/util/json_fields.hpp"
#include "node/util/json_reader.hpp"
#include "tools/sim/runner/summary.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace boato::sim {
namespace {

constexpr std::size_t survey_values_max = 3'000'000, short_id_size = 8, name_size_max = 256;
constexpr double surveyed_rate_max = 1e12;
constexpr Duration round_trip_max = std::chrono::minutes{1};

class SurveyReader {
 public:
  explicit SurveyReader(const Json& document) : top_{document, problem_} {}

  // The result is valid if problem() is empty.
  Survey read();
  [[nodiscard]] const std::string& problem() const { return problem_; }

 private:
  using Kind = SurveyedPeer::Kind;

  [[nodiscard]] static const Json& objects(const JsonFields& fields, const char* key) {
    return fields.list(key, Json::value_t::object);
  }
  [[nodiscard]] JsonFields fields_of(const Json& object) { return {object, problem_}; }
  double rate(const Json& object, const char* key);
  // The position of the field's value among `words`.
  template <class Enum>
  Enum word(const JsonFields& fields, const char* key, std::initializer_list<std::string_view> words,
            Enum otherwise);
  [[nodiscard]] std::optional<std::uint32_t> find_peer(const std::string& id) const;
  [[nodiscard]] std::optional<std::uint32_t> find_node(const std::string& id) const;
  SurveyedPeer& add_peer(const std::string& id, const JsonFields& fields);

  SurveyedLink read_link(const Json& entry, std::uint32_t from, std::uint32_t to);
  void read_nodes();
  void read_leaves();
  void read_links();
  void read_cuts();
  void read_cut(const JsonFields& cut, std::uint32_t gateway, std::optional<std::uint32_t> entrance);
  void read_topic(const JsonFields& fields);
  Contract read_contract(const JsonFields& fields);
  std::uint32_t add_silent_replica(const std::string& id);
  void note_omissions();

  std::string problem_;
  JsonFields top_;
  Survey survey_;
  std::map<std::string, std::uint32_t> by_id_, site_by_name_{{"", 0}};
  std::map<std::string, const Json*> silent_;
  std::set<std::string> omitted_publishers_;
  bool has_kinds_ = false;
};

double SurveyReader::rate(const Json& object, const char* key) {
  const JsonFields fields = fields_of(object);
  if (!fields.has(key)) return 0;
  const Json& value = object.at(key);
  if (value.is_number() && value.get<double>() >= 0 && value.get<double>() <= surveyed_rate_max)
    return value.get<double>();
  fields.refuse(key, "must be a number from 0 to 1e12");
  return 0;
}

template <class Enum>
Enum SurveyReader::word(const JsonFields& fields, const char* key,
                        std::initializer_list<std::string_view> words, Enum otherwise) {
  if (!fields.has(key)) return otherwise;
  const std::string text = fields.text(key);
  if (const auto* found = std::ranges::find(words, text); found != words.end())
    return static_cast<Enum>(found - words.begin());
  fields.refuse(key, "has the unknown value '" + text.substr(0, name_size_max) + "'");
  return otherwise;
}

std::optional<std::uint32_t> SurveyReader::find_peer(const std::string& id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? std::nullopt : std::optional{found->second};
}

std::optional<std::uint32_t> SurveyReader::find_node(const std::string& id) const {
  const auto peer = find_peer(id);
  return peer && *peer < survey_.nodes ? peer : std::nullopt;
}

SurveyedPeer& SurveyReader::add_peer(const std::string& id, const JsonFields& fields) {
  const auto index = static_cast<std::uint32_t>(survey_.peers.size());
  if (!by_id_.emplace(id, index).second)
    fields.refuse("id", "has the value '" + id.substr(0, name_size_max) + "' twice");
  const std::string name = fields.text("name").substr(0, name_size_max);
  const auto [site, is_new] =
      site_by_name_.emplace(fields.text("site").substr(0, name_size_max), survey_.sites.size());
  if (is_new) survey_.sites.push_back(site->first);
  survey_.peers.push_back({.id = id,
                           .name = name.empty() ? id.substr(0, short_id_size) : name,
                           .site = site->second,
                           .place = index});
  return survey_.peers.back();
}

SurveyedLink SurveyReader::read_link(const Json& entry, std::uint32_t from, std::uint32_t to) {
  const JsonFields link = fields_of(entry);
  const Duration round_trip{link.number<std::int64_t>("rtt_us")};
  return {from,
          to,
          link.flag("relayed"),
          link.flag("saturated"),
          std::clamp(round_trip, Duration{0}, round_trip_max),
          rate(entry, "sent_bytes_per_s")};
}

void SurveyReader::read_nodes() {
  std::set<std::string> leaves;
  for (const Json& entry : objects(top_, "peers"))
    for (const Json& leaf : objects(fields_of(entry), "leaves")) leaves.insert(fields_of(leaf).text("id"));
  for (const Json& entry : objects(top_, "peers")) {
    const JsonFields fields = fields_of(entry);
    fields.require("id");
    if (fields.text("kind") == "guest" || leaves.contains(fields.text("id"))) continue;
    SurveyedPeer& node = add_peer(fields.text("id"), fields);
    has_kinds_ = has_kinds_ || fields.has("kind");
    node.kind = word(fields, "kind", {"storage", "device", "program"}, Kind::storage);
    node.has_disk = fields.flag("disk");
    node.relays = !fields.has("relay") || fields.flag("relay");
    node.listens = !fields.has("addresses") || !fields.list("addresses", Json::value_t::string).empty();
  }
  survey_.nodes = static_cast<std::uint32_t>(survey_.peers.size());
  if (survey_.nodes == 0) top_.refuse("peers", "lists no node");
}

// A leaf that is moving can appear under two parents.
void SurveyReader::read_leaves() {
  for (const Json& entry : objects(top_, "peers")) {
    const auto parent = find_node(fields_of(entry).text("id"));
    for (const Json& leaf_entry : objects(fields_of(entry), "leaves")) {
      const JsonFields fields = fields_of(leaf_entry);
      fields.require("id");
      if (!parent || find_peer(fields.text("id"))) continue;
      SurveyedPeer& leaf = add_peer(fields.text("id"), fields);
      leaf.kind = Kind::leaf;
      leaf.relays = leaf.listens = false;
      survey_.leaf_links.push_back(read_link(leaf_entry, *parent, leaf.place));
      leaf.place = *parent;
      leaf.site = survey_.peers[*parent].site;
    }
  }
}

void SurveyReader::read_links() {
  for (const Json& entry : objects(top_, "peers")) {
    const auto from = find_node(fields_of(entry).text("id"));
    for (const Json& link_entry : objects(fields_of(entry), "links")) {
      const JsonFields link = fields_of(link_entry);
      link.require("peer");
      const auto to = find_node(link.text("peer"));
      if (from && to && *from != *to) survey_.links.push_back(read_link(link_entry, *from, *to));
    }
  }
}

void SurveyReader::read_cut(const JsonFields& cut, std::uint32_t gateway,
                            std::optional<std::uint32_t> entrance) {
  std::vector<std::uint32_t> behind;
  for (const Json& entry : objects(cut, "cut_off"))
    if (const auto node = find_node(fields_of(entry).text("id"))) behind.push_back(*node);
  if (entrance && std::ranges::count(behind, gateway) > 0) std::swap(gateway, *entrance);
  if (entrance && std::ranges::count(behind, *entrance) == 0) return;
  if (!behind.empty()) survey_.cuts.push_back({gateway, entrance, std::move(behind)});
}

void SurveyReader::read_cuts() {
  for (const Json& entry : objects(top_, "cut_nodes"))
    if (const auto node = find_node(fields_of(entry).text("id"))) read_cut(fields_of(entry), *node, {});
  for (const Json& entry : objects(top_, "single_links")) {
    const Json& ends = objects(fields_of(entry), "ends");
    if (ends.size() != 2) return fields_of(entry).refuse("ends", "must list two nodes");
    const auto one = find_node(fields_of(ends[0]).text("id")),
               other = find_node(fields_of(ends[1]).text("id"));
    if (one && other) read_cut(fields_of(entry), *one, other);
  }
  if (survey_.cuts.size() > 2 * std::size_t{survey_.nodes})
    top_.refuse("cut_nodes", "and the field 'single_links' list more cuts than the nodes can have");
}

// The other fields do not change the traffic of a short run.
Contract SurveyReader::read_contract(const JsonFields& fields) {
  Contract c;
  c.reliability = word(fields, "reliability", {"unreliable", "reliable", "uniform"}, c.reliability);
  c.order = word(fields, "order", {"none", "fifo", "causal", "total", "total-causal"}, c.order);
  c.durability = word(fields, "durability", {"memory", "disk"}, c.durability);
  c.sequencer = word(fields, "sequencer", {"decentralised", "centralised"}, c.sequencer);
  if (fields.has("replicas")) c.replicas = fields.number<std::uint32_t>("replicas");
  if (fields.has("signed") && !fields.flag("signed")) c.signing = Signing::none;
  return c;
}

std::uint32_t SurveyReader::add_silent_replica(const std::string& id) {
  static const Json unknown = Json::object();
  const auto silent = silent_.extract(id);
  SurveyedPeer& replica = add_peer(id, fields_of(silent ? *silent.mapped() : unknown));
  replica.is_down = true;
  replica.place = 0;
  for (std::uint32_t node = 0; node < survey_.nodes; ++node)
    if (survey_.peers[node].site == replica.site) replica.place = node;
  return by_id_.at(id);
}

void SurveyReader::read_topic(const JsonFields& fields) {
  fields.require("name");
  SurveyedTopic topic{fields.text("name").substr(0, name_size_max),
                      read_contract(fields_of(fields.object("contract")))};
  for (const Json& entry : fields.list("replicas", Json::value_t::string)) {
    if (survey_.peers.size() > simulated_peers_max) return;
    const auto& id = entry.get_ref<const std::string&>();
    const auto known = find_peer(id);
    const std::uint32_t index = known ? *known : add_silent_replica(id);
    SurveyedPeer& replica = survey_.peers[index];
    if (replica.kind == Kind::leaf || std::ranges::count(topic.replicas, index) > 0) continue;
    replica.kind = Kind::storage;
    replica.has_disk = replica.has_disk || topic.contract.durability == Durability::disk;
    topic.replicas.push_back(index);
  }
  const auto running_peer = [this](const Json& entry) {
    const auto peer = find_peer(fields_of(entry).text("id"));
    return peer && !survey_.peers[*peer].is_down ? peer : std::nullopt;
  };
  for (const Json& entry : objects(fields, "publishers")) {
    const double events = rate(entry, "events_per_s"), batches = rate(entry, "batches_per_s");
    const double bytes = rate(entry, "bytes_per_s");
    if (const auto peer = running_peer(entry))
      topic.publishers.push_back({*peer, events, batches, bytes});
    else if (events > 0)
      omitted_publishers_.insert(fields_of(entry).text("id"));
  }
  for (const Json& entry : objects(fields, "subscribers")) {
    const JsonFields subscriber = fields_of(entry);
    const auto events =
        subscriber.has("events_per_s") ? std::optional{rate(entry, "events_per_s")} : std::nullopt;
    if (const auto peer = running_peer(entry))
      topic.subscribers.push_back({*peer, subscriber.text("filter"), events});
  }
  survey_.topics.push_back(std::move(topic));
}

void SurveyReader::note_omissions() {
  Assumptions& notes = survey_.assumptions;
  if (!has_kinds_)
    notes.emplace_back(survey_.sites.size() == 1
                           ? "the file names no sites and no roles: all peers are nodes at one site"
                           : "the file names no roles: all peers are nodes");
  std::vector<std::string> down;
  for (const SurveyedPeer& peer : survey_.peers)
    if (peer.is_down) down.push_back(peer.name);
  for (const auto& [id, entry] : silent_) {
    const std::string name = fields_of(*entry).text("name").substr(0, name_size_max);
    if (!find_peer(id)) down.push_back(name.empty() ? id.substr(0, short_id_size) : name);
  }
  if (!down.empty()) notes.push_back("nodes that did not answer are down: " + first_names(down));
  if (!omitted_publishers_.empty())
    notes.push_back("the load of " + counted(omitted_publishers_.size(), "guest") + " is left out");
}

Survey SurveyReader::read() {
  top_.require("peers");
  read_nodes();
  read_leaves();
  read_links();
  read_cuts();
  for (const Json& entry : objects(top_, "silent")) silent_.emplace(fields_of(entry).text("id"), &entry);
  for (const Json& entry : objects(top_, "topics")) read_topic(fields_of(entry));
  note_omissions();
  return std::move(survey_);
}

}  // namespace

Result<Survey> load_survey(const std::string& path) {
  auto in = JsonReader::open(path);
  if (!in) return in.error();
  const auto document = in->next("a topology", survey_values_max);
  if (!document) return document.error();
  if (!*document)
    return Error{Errc::bad_config, in->name() + " is empty: save the output of 'boato topo json'"};
  SurveyReader reader{**document};
  Survey survey = reader.read();
  if (!reader.problem().empty())
    return Error{Errc::bad_config, in->name() + " is not a topology: " + reader.problem()};
  if (const auto more = in->next("a topology"); !more || *more) return in->error("text follows the topology");
  if (survey.peers.size() > simulated_peers_max)
    return Error{Errc::bad_config, in->name() + " has more than " + counted(simulated_peers_max, "peer") +
                                       ", which is the limit of a simulation"};
  return survey;
}

}  // namespace boato::sim
