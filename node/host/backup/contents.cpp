// SPDX-License-Identifier: Apache-2.0
// Contents::read() and inspect_backup().
#include "node/host/backup/contents.hpp"

#include "node/host/api/identities.hpp"
#include "node/host/backup/open_files.hpp"
#include "overlay/base/text.hpp"
#include "overlay/queue/settings.hpp"
#include "overlay/wire/attributes.hpp"

#include <set>

namespace boato::backup {
namespace {

bool add_to_volume(Bytes encoded, Volume& volume) {
  const wire::EventView event = queue::Message{encoded}.view();
  ++volume.count;
  volume.bytes += encoded.size();
  volume.largest_payload = std::max<std::uint64_t>(volume.largest_payload, event.payload.size());
  volume.newest_us = std::max(volume.newest_us, event.time_us);
  wire::EventExt ext;
  return wire::attributes_valid(event.attributes) && wire::decode_ext(event.ext, ext);
}

// Each function returns false for a record that a restore could not load.
struct Indexer {
  Contents contents{};
  TopicContents* topic = nullptr;
  Extent at{};

  bool operator()(const Rule& rule) {
    return read_signed_rule(contents.rules.emplace_back(text(rule.statement))).has_value();
  }
  bool operator()(const Summary& summary) {
    contents.summary = summary;
    return true;
  }
  bool operator()(const Declaration& declaration) {
    if (is_queue(declaration))
      contents.queues[queue::name_of(declaration.name)].declaration = declaration;
    else if (const std::string& domain = declaration.contract.domain; !domain.empty())
      contents.topics[domain].members[declaration.name] = declaration.contract;
    else
      contents.topics[declaration.name].declaration = declaration;
    return true;
  }
  bool operator()(const Section& section) {
    topic = &contents.topics[std::string{section.topic}];
    return std::exchange(topic->section, at).end == 0;
  }
  bool operator()(const Stored& stored) {
    if (!extend_section() || (stored.number > 0 && stored.number <= topic->last_number)) return false;
    if (topic->first_number == 0) topic->first_number = stored.number;
    topic->last_number = stored.number;
    return add_to_volume(stored.event, topic->events) &&
           (stored.topic.empty() || is_topic_name(stored.topic));
  }
  bool operator()(const LastValue& value) {
    if (!(*this)(value.stored)) return false;
    if (std::exchange(topic->last_values.end, at.end) == 0) topic->last_values.begin = at.begin;
    return true;
  }
  bool operator()(const LastNumber& last) {
    return extend_section() && std::exchange(topic->last_number, last.number) <= last.number;
  }
  bool operator()(const Purged& purged) {
    if (!extend_section()) return false;
    topic->purged = purged.number;
    return purged.number <= topic->last_number;
  }
  bool operator()(const Cursor& cursor) {
    return extend_section() && ++topic->cursors > 0 && !cursor.name.empty();
  }
  bool operator()(const Queued& queued) {
    std::vector<Extent>& extents = contents.messages;
    if (extents.empty() || extents.back().end != at.begin) extents.push_back(at);
    extents.back().end = at.end;
    add_to_volume(queued.message.event, contents.queues[std::string{queued.queue}].messages);
    return is_topic_name(queued.queue);
  }

  [[nodiscard]] bool extend_section() const {
    if (topic) topic->section.end = at.end;
    return topic != nullptr;
  }
};

}  // namespace

Result<Contents> Contents::read(const InputFile& file, const std::function<Result<void>()>& on_progress) {
  Indexer indexer;
  const auto sum = read_file(file, [&](const Record& record, Extent extent) -> Result<void> {
    indexer.at = extent;
    if (std::visit(indexer, record)) return on_progress();
    return Error{Errc::bad_config, file.name + " is damaged: the record at byte " +
                                       std::to_string(extent.begin) + " is invalid"};
  });
  if (!sum) return sum.error();
  indexer.contents.digest = *sum;
  std::erase_if(indexer.contents.topics,
                [](const auto& entry) { return entry.second.declaration.name.empty(); });
  return std::move(indexer.contents);
}

}  // namespace boato::backup

namespace boato {

Result<BackupListing> inspect_backup_file(const InputFile& file) {
  const auto contents = backup::Contents::read(file, [] { return Result<void>{}; });
  if (!contents) return contents.error();
  BackupListing listing;
  BackupTotals& totals = listing.totals;
  listing.began = WallTime{Duration{static_cast<Duration::rep>(contents->summary.began_us)}};
  for (const auto& [name, topic] : contents->topics) {
    listing.topics.push_back(
        {name, topic.declaration.contract, topic.events.count, topic.events.bytes, topic.cursors});
    for (const auto& [member, contract] : topic.members) listing.topics.push_back({member, contract});
    totals.events += topic.events.count;
    totals.cursors += topic.cursors;
  }
  for (const auto& [name, one] : contents->queues) {
    listing.queues.push_back({name, one.declaration ? one.declaration->contract : Contract{},
                              one.messages.count, one.messages.bytes});
    totals.queues += one.declaration ? 1U : 0U;
    totals.messages += one.messages.count;
  }
  // A superseded grant follows its successor, and gives no rights.
  std::set<PeerId> granted;
  for (const std::string& statement : contents->rules)
    if (AccessRule rule = *read_signed_rule(statement);
        rule.kind != AccessRule::Kind::grant || granted.insert(rule.peer).second)
      listing.rules.push_back(std::move(rule));
  totals.topics = listing.topics.size();
  totals.rules = contents->rules.size();
  totals.missing = contents->summary.missing;
  return listing;
}

Result<BackupListing> inspect_backup(const std::string& folder) {
  const auto file = InputFile::open(TransferKind::backup, folder);
  return file ? inspect_backup_file(*file) : file.error();
}

}  // namespace boato
