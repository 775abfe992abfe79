// SPDX-License-Identifier: Apache-2.0
// restore() and import_queue().
#include <boato/access.hpp>
#include <boato/backup.hpp>

#include "node/host/api/history_scan.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/api/system_topics.hpp"
#include "node/host/backup/queue_load.hpp"
#include "node/host/backup/topic_load.hpp"
#include "node/host/queues/binding.hpp"
#include "node/host/queues/descriptions.hpp"

#include <algorithm>

namespace boato {
namespace backup {
namespace {

struct Contents {
  std::vector<std::string> rules;
  std::vector<Declaration> declarations;
  Digest digest;
};

// It reads and checks the whole file.
Result<Contents> contents_of(const Job& job, const std::string& path) {
  Contents contents;
  const auto digest = read_file(path, [&](const Record& record) {
    if (const auto* rule = std::get_if<Rule>(&record)) contents.rules.emplace_back(text(rule->statement));
    if (const auto* declaration = std::get_if<Declaration>(&record))
      contents.declarations.push_back(*declaration);
    return job.report();
  });
  if (!digest) return Error{digest.error().code, digest.error().detail + "; nothing was changed"};
  contents.digest = *digest;
  return contents;
}

// A configuration file may have declared a topic already. A running binding would read the restored events.
Result<void> check_unused(Peer& peer, const std::vector<Declaration>& wanted) {
  const auto present = declarations_of(peer);
  if (!present) return present.error();
  std::map<std::string_view, const Contract*> contracts;
  for (const Declaration& declaration : *present) contracts[declaration.name] = &declaration.contract;
  for (const Declaration& declaration : wanted) {
    const auto found = contracts.find(declaration.name);
    if (found == contracts.end()) continue;
    const auto refuse = [&](const char* why) {
      return Error{Errc::conflict, declaration.name + why +
                                       ": restore into a new overlay, before its "
                                       "applications and gateways start; nothing was changed"};
    };
    if (*found->second != declaration.contract) return refuse(" exists here with another contract");
    if (is_queue(declaration)) return refuse(" exists here");
    if (!has_history(declaration.contract)) continue;
    const auto read = scan_history(peer, declaration.name, {.stall_max = stall_max},
                                   [&](const Item&) -> Result<void> { return refuse(" has events here"); });
    if (!read) return read;
  }
  return {};
}

Result<void> apply_rules(Job& job, const std::vector<std::string>& rules) {
  for (const std::string& rule : rules) {
    const auto applied = apply_rule(job.peer, rule);
    if (!applied && applied.error().code != Errc::conflict)
      return Error{applied.error().code,
                   "an access rule needs the network name and the authority of the old "
                   "overlay: " +
                       applied.error().detail};
    ++job.totals.rules;
  }
  return {};
}

Result<void> declare(Job& job, const std::vector<Declaration>& declarations, bool queues) {
  for (const Declaration& declaration : declarations) {
    if (is_queue(declaration) != queues) continue;
    const auto topic = open_any_topic(job.peer, declaration.name, declaration.contract, stall_max);
    if (!topic) return error_in(declaration.name, topic.error());
    ++(queues ? job.totals.queues : job.totals.topics);
    if (auto reported = job.report(); !reported) return reported;
  }
  return {};
}

// A queue's tag depends on how often its name was removed, and the cursors of its binding carry the tag.
std::map<std::string, std::string> new_cursor_names(Peer& peer,
                                                    const std::vector<Declaration>& declarations) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  std::map<std::string, std::string> names;
  impl.common->inbox.call([&] {
    const PeerCore& core = impl.host->core();
    for (const Declaration& queue : declarations)
      if (is_queue(queue))
        names[binding_cursor(queue.tag)] = binding_cursor(
            tag_of(topic_id(*core.self().crypto, queue.name, core.directory().next_life(queue.name))));
  });
  return names;
}

std::string renamed(std::string_view cursor, const std::map<std::string, std::string>& names) {
  const std::size_t own_part = cursor.rfind(' ') + 1;
  const auto found = names.find(std::string{cursor.substr(own_part)});
  return found == names.end() ? std::string{cursor} : std::string{cursor.substr(0, own_part)} + found->second;
}

Result<void> load_topics(Job& job, const std::string& path, const Contents& contents) {
  const auto cursor_names = new_cursor_names(job.peer, contents.declarations);
  std::optional<TopicLoad> load;
  std::string name;
  const auto apply = [&](const Record& record) -> Result<void> {
    if (const auto* section = std::get_if<Section>(&record)) {
      if (auto finished = load ? load->finish() : Result<void>{}; !finished) return finished;
      name = section->topic;
      auto topic = open_any_topic(job.peer, name);
      return topic ? load.emplace(job, std::move(*topic)).begin() : topic.error();
    }
    if (!load) return {};
    if (const auto* stored = std::get_if<Stored>(&record)) return load->add(*stored);
    if (const auto* last = std::get_if<LastNumber>(&record)) return load->fill_upto(last->number);
    const auto* cursor = std::get_if<Cursor>(&record);
    return cursor ? load->set_cursor(renamed(cursor->name, cursor_names), cursor->next) : Result<void>{};
  };
  const auto read = read_file(path, apply);
  const Result<void> done = !read ? read.error() : load ? load->finish() : Result<void>{};
  return done ? done : error_in(name, done.error());
}

// The messages of the queue `from` go to `to`.
Result<void> load_messages(Job& job, const std::string& path, const Digest& digest,
                           std::string_view from = {}, std::string_view to = {}) {
  QueueLoad load{job, digest};
  const auto read = read_file(path, [&](const Record& record) {
    const auto* queued = std::get_if<Queued>(&record);
    return queued ? load.add(queued->queue == from ? to : queued->queue, *queued) : Result<void>{};
  });
  return read ? load.finish() : read.error();
}

Result<void> load_overlay(Job& job, const std::string& path) {
  const auto contents = contents_of(job, path);
  if (!contents) return contents.error();
  if (auto unused = check_unused(job.peer, contents->declarations); !unused) return unused;
  if (auto applied = apply_rules(job, contents->rules); !applied) return applied;
  if (auto declared = declare(job, contents->declarations, false); !declared) return declared;
  if (auto loaded = load_topics(job, path, *contents); !loaded) return loaded;
  if (auto declared = declare(job, contents->declarations, true); !declared) return declared;
  return load_messages(job, path, contents->digest);
}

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

Result<BackupTotals> restore(Peer& peer, const std::string& folder, const BackupProgress& progress) {
  backup::Job job{peer, progress};
  if (auto loaded = backup::load_overlay(job, backup::file_in(folder)); !loaded) return loaded.error();
  return job.totals;
}

Result<BackupTotals> import_queue(Peer& peer, const std::string& file, std::string_view queue,
                                  const BackupProgress& progress) {
  backup::Job job{peer, progress, {.queues = 1}};
  const auto contents = backup::contents_of(job, file);
  if (!contents) return contents.error();
  if (contents->declarations.size() != 1 || !backup::is_queue(contents->declarations.front()))
    return Error{Errc::bad_config, file + " is the backup of an overlay: load it with 'boato restore'"};
  const std::string from = queue::name_of(contents->declarations.front().name);
  const auto target = backup::open_like(peer, queue.empty() ? from : queue, contents->declarations.front());
  const auto before = target ? target->info(backup::stall_max) : target.error();
  if (!before) return before.error();
  if (auto loaded = backup::load_messages(job, file, contents->digest, from, target->name()); !loaded)
    return loaded.error();
  if (const auto after = target->info(backup::stall_max))
    job.totals.duplicate = job.totals.messages - std::min(job.totals.messages, after->put - before->put);
  return job.totals;
}

}  // namespace boato
