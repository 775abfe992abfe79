// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/leaves/record_feed.hpp"

#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"

#include <algorithm>

namespace boato {

bool RecordFeed::Leaf::watches(const TopicRecord& record) const {
  const auto reaches = [&](const std::string& pattern) { return pattern_reaches(pattern, record.name); };
  return names.contains(record.name) || std::ranges::any_of(patterns, reaches) ||
         (has_wildcard(record.name) && std::ranges::any_of(names, reaches));
}

// A requester finds the responders through the contacts.
bool RecordFeed::Leaf::needs_contacts(const TopicRecord& record) const {
  return unsponsored.contains(record.tag) || record.name.starts_with(request_topics);
}

void RecordFeed::on(Time now, const LinkInfo& from, const wire::LeafWatch& message) {
  if (message.verb == wire::WatchVerb::answered) {
    if (from.is_parent) peer_.watches.on_answer(message.pattern);
    return;
  }
  constexpr std::size_t pattern_bytes_max = 1024;
  if (!from.leads_to_leaf() || message.pattern.size() > pattern_bytes_max)
    return peer_.reject_malformed(from);
  Leaf& leaf = leaves_[from.id];
  auto& watched = has_wildcard(message.pattern) ? leaf.patterns : leaf.names;
  if (message.verb == wire::WatchVerb::remove) {
    watched.erase(std::string{message.pattern});
  } else if (from.is_keyless && watched.size() >= 4 * peer_.config.access.ticket_topics_max) {
    peer_.fx.close(from.id, CloseReason::ticket_limit);  // Opening a topic also looks up its partitions.
  } else if (watched.size() >= peer_.config.directory.records_max) {
    peer_.fx.close(from.id, CloseReason::full);
  } else if (watched.emplace(message.pattern).second) {
    unanswered_[std::string{message.pattern}].push_back({from.id, now});
  }
}

void RecordFeed::answer(Time now, LinkId link, const Leaf& leaf, std::string_view pattern) {
  constexpr std::size_t lives_max = 8;
  std::vector<const TopicRecord*> records = peer_.directory.lives(pattern);
  records.resize(std::min(records.size(), lives_max));
  std::ranges::reverse(records);
  if (has_wildcard(pattern)) {
    peer_.directory.each_with_removed([&](const TopicRecord& record) {
      if (record.name != pattern && pattern_reaches(pattern, record.name)) records.push_back(&record);
    });
  } else if (const TopicRecord* prefix = peer_.domains.prefix_of(pattern)) {
    records.push_back(prefix);
  }
  for (const TopicRecord* record : records) push(now, link, leaf, *record);
  peer_.fx.send(link, Flow::control, wire::LeafWatch{pattern, wire::WatchVerb::answered});
}

void RecordFeed::push(Time now, LinkId link, const Leaf& leaf, const TopicRecord& record) {
  const TopicRecord* carrier =
      record.contract.domain.empty() ? nullptr : peer_.directory.find(record.contract.domain);
  for (const TopicRecord* each :
       {carrier && !leaf.names.contains(carrier->name) ? carrier : nullptr, &record}) {
    if (!each) continue;
    std::vector<std::byte> statements;
    if (leaf.needs_contacts(*each))
      append_statements(*each, statements);
    else
      append_stored(*each, statements);
    const std::uint32_t lease = std::max(peer_.directory.leases().remaining_ms(now, each->tag), 1U);
    peer_.fx.send(link, Flow::control, wire::LeasedTopicPush{each->tag, each->version, statements, lease});
  }
}

void RecordFeed::send_contacts(Time now, LinkId leaf, const TopicRecord& record) {
  leaves_[leaf].unsponsored.insert(record.tag);
  push(now, leaf, leaves_[leaf], record);
}

void RecordFeed::finish_step(Time now) {
  // It also counts while there is no leaf. The first one may come when this peer has lost its neighbours.
  const bool is_informed =
      is_informed_ || peer_.bootstrapped() || now - peer_.started >= peer_.bootstrap_timeout();
  if (leaves_.empty()) {
    is_informed_ = is_informed;
    return;
  }
  std::map<TopicTag, bool> changed;  // true: in more than its contacts
  for (const DirectoryChange& change : peer_.directory.changes()) {
    changed[change.topic] |= change.kind != DirectoryChange::Kind::contacts;
    if (change.kind == DirectoryChange::Kind::added) note_new_record(change.topic);
  }
  for (const auto& [tag, is_declaration] : changed) {
    const TopicRecord* record = peer_.directory.find(tag);
    if (!record) record = peer_.directory.find_removed(tag);
    for (const auto& [link, leaf] : leaves_)
      if (record && (is_declaration || leaf.needs_contacts(*record)) && leaf.watches(*record))
        push(now, link, leaf, *record);
  }
  is_informed_ = is_informed;
  if (!is_informed_) return;
  for (auto& [pattern, questions] : unanswered_)
    for (const NameLookup::Question& question : has_wildcard(pattern)
                                                    ? std::exchange(questions, {})
                                                    : names_.take_answerable(now, pattern, questions))
      if (const auto leaf = leaves_.find(question.link); leaf != leaves_.end())
        answer(now, question.link, leaf->second, pattern);
  std::erase_if(unanswered_, [](const auto& entry) { return entry.second.empty(); });
}

void RecordFeed::note_new_record(TopicTag tag) {
  const TopicRecord* record = peer_.directory.find(tag);
  if (!record || !is_informed_) return;
  const auto reaches = [&](const std::string& pattern) { return pattern_reaches(pattern, record->name); };
  const auto has_pattern = [&](const auto& leaf) {
    return std::ranges::any_of(leaf.second.patterns, reaches);
  };
  if (std::ranges::none_of(leaves_, has_pattern)) return;
  // A leaf joins at once, so an entry stays only if that leaf has gone.
  constexpr std::size_t new_records_max = 4096;
  if (new_for_patterns_.size() >= new_records_max) new_for_patterns_.erase(new_for_patterns_.begin());
  new_for_patterns_.insert(tag);
}

std::vector<LinkId> RecordFeed::leaves() const {
  std::vector<LinkId> links;
  links.reserve(leaves_.size());
  for (const auto& [link, leaf] : leaves_) links.push_back(link);
  return links;
}

}  // namespace boato
