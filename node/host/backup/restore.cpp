// SPDX-License-Identifier: Apache-2.0
// restore() and import_queue().
#include <boato/access.hpp>
#include <boato/admin.hpp>
#include <boato/backup.hpp>

#include "node/engine/api/topic_calls.hpp"
#include "node/engine/queues/binding.hpp"
#include "node/engine/queues/descriptions.hpp"
#include "node/host/api/catalog_wait.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/api/system_topics.hpp"
#include "node/host/backup/open_files.hpp"
#include "node/host/backup/queue_load.hpp"
#include "node/host/backup/restore_checks.hpp"
#include "node/host/backup/single_topic.hpp"
#include "node/host/backup/topic_load.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/membership/domains.hpp"

#include <sys/stat.h>

#include <algorithm>

namespace boato {
namespace backup {
namespace {

Error before_any_change(const Error& error) { return {error.code, error.detail + "; nothing was changed"}; }

auto change_mark(const InputFile& file) {
  struct stat status {};
  ::fstat(file.handle.get(), &status);
  return std::tuple{status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec};
}

// The messages of the queue `from` go to `to`.
Result<void> load_messages(Job& job, const InputFile& file, const Contents& contents,
                           std::string_view from = {}, std::string_view to = {}) {
  QueueLoad load{job, contents.digest};
  const auto put = [&](const Record& record, Extent) -> Result<void> {
    const auto* queued = std::get_if<Queued>(&record);
    if (!queued || !contents.queues.contains(queued->queue)) return job.report();
    return load.add(queued->queue == from ? to : queued->queue, *queued);
  };
  for (const Extent extent : contents.messages)
    if (auto read = read_extent(file, extent, put); !read) return read;
  return load.finish();
}

// The changes of a restore whose checks have passed.
class OverlayLoad {
 public:
  OverlayLoad(Job& job, const InputFile& file, const Contents& contents, const RestoreOptions& options,
              RestoreJournal& journal)
      : job_{job}, file_{file}, contents_{contents}, options_{options}, journal_{journal} {}

  // `all_queues` are the tags of the backup's queues, whether they are selected or not.
  Result<void> run(const std::vector<TopicTag>& all_queues) {
    if (auto named = name_cursors(all_queues); !named) return named;
    if (auto begun = journal_.begin(); !begun) return begun;
    std::vector<const TopicContents*> topics;
    topics.reserve(contents_.topics.size());
    for (const auto& [name, topic] : contents_.topics) topics.push_back(&topic);
    // Nothing can be declared under an existing prefix topic, so the shortest prefix comes last.
    std::ranges::stable_sort(topics, std::greater{}, [](const TopicContents* topic) {
      return topic->declaration.name.ends_with('#') ? topic->declaration.name.size() : SIZE_MAX;
    });
    for (const TopicContents* topic : topics)
      if (const auto loaded = load_topic(*topic); !loaded)
        return error_in(topic->declaration.name, loaded.error());
    Result<void> done = journal_.record(unrecorded_);
    if (done) done = declare_queues();
    if (done) done = load_messages(job_, file_, contents_);
    return done ? apply_rules() : done;
  }

 private:
  void warn(const std::string& text) const {
    if (options_.on_warning) options_.on_warning(text);
  }

  // A queue's tag depends on how often its name was removed, and the cursors of its binding carry the tag.
  Result<void> name_cursors(const std::vector<TopicTag>& all_queues) {
    for (const TopicTag tag : all_queues) cursor_names_.try_emplace(binding_cursor(tag));
    const PeerImpl& impl = PeerAccess::impl(job_.peer);
    // The tag of a new queue depends on the removed ones of its name, which a guest must look up.
    for (const auto& [name, one] : contents_.queues) {
      if (!one.declaration) continue;
      const auto asked =
          await_call(*impl.common, look_up_topic(*impl.common, one.declaration->name, stall_max));
      if (!asked) return error_in(name, asked.error());
    }
    impl.common->inbox.call([&] {
      const PeerCore& core = impl.host->core();
      for (const auto& [name, one] : contents_.queues) {
        if (!one.declaration) continue;
        const std::string& topic = one.declaration->name;
        const TopicRecord* present = core.directory().find(topic);
        cursor_names_[binding_cursor(one.declaration->tag)] = binding_cursor(
            present ? present->tag
                    : tag_of(topic_id(*core.self().crypto, topic, core.directory().next_life(topic))));
      }
    });
    return {};
  }

  [[nodiscard]] std::string renamed(std::string_view cursor) const {
    const std::size_t own_part = cursor.rfind(' ') + 1;
    const auto found = cursor_names_.find(std::string{cursor.substr(own_part)});
    if (found == cursor_names_.end()) return std::string{cursor};
    return found->second.empty() ? "" : std::string{cursor.substr(0, own_part)} + found->second;
  }

  // A topic in memory may have lost its events since the journal named it.
  Result<bool> is_loaded(const TopicContents& topic) {
    const Declaration& wanted = topic.declaration;
    if (!journal_.is_complete(wanted.name) || !declaration_of(job_.peer, wanted.name)) return false;
    if (wanted.contract.durability == Durability::disk || topic.last_number == 0) return true;
    const auto bounds = bounds_of(job_.peer, wanted.name);
    if (!bounds) return bounds.error();
    return bounds->last > 0;
  }

  // The topic gets a new id, so that no late event of the interrupted restore can enter it.
  Result<void> remove_partial(const std::string& name) {
    if (!declaration_of(job_.peer, name)) return {};
    const auto present = declarations_of(job_.peer);
    if (!present) return present.error();
    for (const Declaration& member : *present)
      if (member.contract.domain == name)
        if (auto removed = remove_single_topic(job_.peer, member.name); !removed) return removed;
    return remove_single_topic(job_.peer, name);
  }

  // A node of an earlier release could not use a log that begins later.
  void set_restored(RestoredTopic topic) {
    const PeerImpl& impl = PeerAccess::impl(job_.peer);
    impl.common->inbox.call([&] {
      PeerCore& core = impl.host->core();
      const bool is_mixed =
          impl.common->has_older_replicas || std::ranges::any_of(core.nodes().all(), [](const auto& entry) {
            return !entry.second.gone() &&
                   (entry.second.by_neighbour || entry.second.release.starts_with("0.3."));
          });
      if (is_mixed) topic.first_number = 1;
      core.set_restored(impl.host->now(), std::move(topic));
    });
  }

  Result<Topic> declare(const TopicContents& topic) {
    const Declaration& wanted = topic.declaration;
    set_restored({wanted.name, wanted.tag, first_number_for(topic)});
    auto opened = open_any_topic(job_.peer, wanted.name, wanted.contract, stall_max);
    set_restored({});
    if (!opened) return opened;
    for (const auto& [name, contract] : topic.members)
      if (auto member = open_any_topic(job_.peer, name, contract, stall_max); !member) return member;
    return opened;
  }

  // The attribute $origin must not push the oldest events out of a topic that is full.
  Result<void> make_room(const TopicContents& topic) {
    const Declaration& wanted = topic.declaration;
    const std::uint64_t needed = topic.events.bytes + topic.events.count * restored_event_overhead;
    if (wanted.contract.retain_bytes == 0 || wanted.contract.retain_bytes >= needed ||
        wanted.contract.hold == Hold::checkpoint)
      return {};
    if (const auto updated = update_topic(job_.peer, wanted.name, {.retain_bytes = needed}); !updated)
      return updated.error();
    warn(wanted.name + " retains " + std::to_string(needed) + " bytes instead of " +
         std::to_string(wanted.contract.retain_bytes) +
         ", so that its events fit with $origin; 'boato topic update' changes that");
    return {};
  }

  Result<void> load_topic(const TopicContents& topic) {
    const std::string& name = topic.declaration.name;
    const bool is_stored = has_history(topic.declaration.contract);
    job_.totals.topics += 1 + topic.members.size();
    const auto loaded = is_loaded(topic);
    if (!loaded) return loaded.error();
    if (*loaded) {
      job_.totals.events += topic.events.count;
      job_.totals.cursors += topic.cursors;
      return job_.report();
    }
    if (journal_.resumes() && is_stored)
      if (auto removed = remove_partial(name); !removed) return removed;
    auto opened = declare(topic);
    if (!opened || !is_stored) return opened ? job_.report() : opened.error();
    if (auto raised = make_room(topic); !raised) return raised;
    // A restore that takes over after this record finds the topic, and removes it.
    if (auto recorded = journal_.record(std::exchange(unrecorded_, name)); !recorded) return recorded;
    TopicLoad load{job_, std::move(*opened), topic};
    if (auto done = load.run(file_, [this](std::string_view cursor) { return renamed(cursor); }); !done)
      return done;
    if (load.without_origin() > 0)
      warn(std::to_string(load.without_origin()) + " events of " + name +
           " have no $origin, because their attributes leave no room");
    return job_.report();
  }

  void warn_of_other_sources(const Declaration& bound) {
    const std::string pattern = queue::settings_of(bound.contract)->pattern;
    if (pattern.empty()) return;
    const PeerImpl& impl = PeerAccess::impl(job_.peer);
    std::vector<std::string> others;
    impl.common->inbox.call([&] {
      const Domains& domains = impl.host->core().domains();
      others = disk_sources(impl.host->core(), pattern, bound.name);
      std::erase_if(others, [&](const std::string& source) {
        const TopicRecord* carrier = domains.carrier(source);
        return contents_.topics.contains(carrier ? carrier->name : source);
      });
    });
    for (const std::string& source : others)
      warn("the queue " + queue::name_of(bound.name) + " reads " + source +
           " from its beginning, because that topic was not restored with it");
  }

  Result<void> declare_queues() {
    for (const auto& [name, one] : contents_.queues) {
      if (!one.declaration) continue;
      set_restored({one.declaration->name, one.declaration->tag});
      const auto topic =
          open_any_topic(job_.peer, one.declaration->name, one.declaration->contract, stall_max);
      set_restored({});
      // The second call returns when the binding has started. It then replays no restored topic in memory.
      const auto opened = topic ? job_.peer.queue(name, std::nullopt, stall_max) : topic.error();
      if (!opened) return error_in(name, opened.error());
      warn_of_other_sources(*one.declaration);
      ++job_.totals.queues;
      if (auto reported = job_.report(); !reported) return reported;
    }
    return {};
  }

  Result<void> apply_rules() {
    for (const std::string& rule : contents_.rules) {
      const auto applied = apply_rule(job_.peer, rule);
      if (applied || applied.error().code == Errc::conflict)
        ++job_.totals.rules;
      else if (applied.error().code != Errc::not_allowed)
        return applied;
    }
    if (const std::uint64_t foreign = contents_.rules.size() - job_.totals.rules; foreign > 0)
      warn(std::to_string(foreign) +
           " access rules of another authority or network are left out: 'boato backup --list' shows them" +
           (access_state(job_.peer).authority
                ? ""
                : "; this overlay has no authority, so every member has all rights"));
    return {};
  }

  Job& job_;
  const InputFile& file_;
  const Contents& contents_;
  const RestoreOptions& options_;
  RestoreJournal& journal_;
  std::map<std::string, std::string> cursor_names_;  // empty for a queue that is not selected
  std::string unrecorded_;                           // the topic that the journal's next record names
};

Result<Queue> open_like(Peer& peer, std::string_view name, const Declaration& declaration) {
  auto existing = peer.queue(name);
  if (existing || existing.error().code != Errc::no_such) return existing;
  TopicRecord record;
  record.name = declaration.name;
  record.contract = declaration.contract;
  auto info = describe_queue(&record);
  if (!info) return Error{Errc::bad_config, "the options of the exported queue need a later release"};
  info->options.place = declaration.contract.place;
  return peer.queue(name, info->options);
}

}  // namespace
}  // namespace backup

Result<BackupTotals> restore_from(Peer& peer, const InputFile& file, const RestoreOptions& options,
                                  const BackupProgress& progress) {
  backup::Job job{peer, progress};
  const auto mark = backup::change_mark(file);
  auto contents = backup::Contents::read(file, [&] { return job.report(); });
  if (!contents) return backup::before_any_change(contents.error());
  std::vector<TopicTag> all_queues;
  for (const auto& [name, one] : contents->queues)
    if (one.declaration) all_queues.push_back(one.declaration->tag);
  Result<void> done = backup::select_contents(*contents, options);
  backup::RestoreJournal journal{peer, *contents};
  if (done) done = await_whole_catalog(peer);
  if (done) done = journal.read();
  if (done) done = backup::check_restore(job, *contents, options, journal);
  if (!done) return backup::before_any_change(done.error());

  done = backup::OverlayLoad{job, file, *contents, options, journal}.run(all_queues);
  if (backup::change_mark(file) != mark)
    return Error{Errc::bad_config,
                 file.name + " was changed during the restore: start again with a new overlay"};
  if (done) done = journal.finish();
  if (!done) return Error{done.error().code, done.error().detail + "; repeat the restore to continue it"};
  job.totals.missing = contents->summary.missing;
  return job.totals;
}

Result<BackupTotals> restore(Peer& peer, const std::string& folder, const RestoreOptions& options,
                             const BackupProgress& progress) {
  const auto file = InputFile::open(TransferKind::backup, folder);
  return file ? restore_from(peer, *file, options, progress) : file.error();
}

Result<BackupTotals> restore(Peer& peer, const std::string& folder, const BackupProgress& progress) {
  return restore(peer, folder, {}, progress);
}

Result<BackupTotals> import_queue(Peer& peer, const std::string& file, std::string_view queue,
                                  const BackupProgress& progress) {
  const auto input = InputFile::open(TransferKind::queue, file);
  return input ? import_queue_from(peer, *input, queue, progress) : input.error();
}

Result<BackupTotals> import_queue_from(Peer& peer, const InputFile& file, std::string_view queue,
                                       const BackupProgress& progress) {
  backup::Job job{peer, progress, {.queues = 1}};
  const auto contents = backup::Contents::read(file, [&] { return job.report(); });
  if (!contents) return backup::before_any_change(contents.error());
  std::vector<backup::Declaration> declared;
  for (const auto& [name, one] : contents->queues) {
    if (one.declaration) declared.push_back(*one.declaration);
    if (const auto fits = backup::check_fits_peer(peer, "the queue " + name, one.messages, false); !fits)
      return backup::before_any_change(fits.error());
  }
  if (declared.size() != 1 || !contents->topics.empty())
    return Error{Errc::bad_config, file.name + " is the backup of an overlay: load it with 'boato restore'"};
  job.totals.missing = contents->summary.missing;
  const std::string from = queue::name_of(declared.front().name);
  const auto target = backup::open_like(peer, queue.empty() ? from : queue, declared.front());
  const auto before = target ? target->info(backup::stall_max) : target.error();
  if (!before) return before.error();
  if (auto loaded = backup::load_messages(job, file, *contents, from, target->name()); !loaded)
    return loaded.error();
  if (const auto after = target->info(backup::stall_max))
    job.totals.duplicate = job.totals.messages - std::min(job.totals.messages, after->put - before->put);
  return job.totals;
}

}  // namespace boato
