// SPDX-License-Identifier: Apache-2.0
// back_up(), export_queue() and peek_queue().
#include <boato/admin.hpp>
#include <boato/backup.hpp>

#include "node/engine/queues/binding.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/backup/open_files.hpp"
#include "node/host/backup/queue_scan.hpp"
#include "node/host/backup/topic_dump.hpp"
#include "node/host/base/clock.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/parse/restore_topic.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>

namespace boato {
namespace backup {
namespace {

void write_rules(Job& job, FileWriter& file) {
  const PeerImpl& impl = PeerAccess::impl(job.peer);
  std::vector<queue::Buffer> statements;
  impl.common->inbox.call([&] {
    const AccessTable& table = impl.host->core().access();
    for (const auto& [place, rule] : table.rules()) statements.push_back(rule.statement);
    for (const auto& [subject, grant] : table.superseded()) statements.push_back(grant.statement);
  });
  for (const queue::Buffer& statement : statements) file.add(Rule{statement});
  job.totals.rules = statements.size();
}

void add_bindings(Job& job, const Declaration& queue, const queue::Origins& intake,
                  std::map<std::string, TopicDump>& dumps) {
  const auto settings = queue::settings_of(queue.contract);
  if (!settings || settings->pattern.empty()) return;
  const PeerImpl& impl = PeerAccess::impl(job.peer);
  impl.common->inbox.call([&] {
    const PeerCore& core = impl.host->core();
    for (const std::string& source : disk_sources(core, settings->pattern, queue.name)) {
      const TopicRecord* carrier = core.domains().carrier(source);
      if (const auto dump = carrier ? dumps.find(carrier->name) : dumps.end(); dump != dumps.end())
        dump->second.add_binding((source == carrier->name ? "" : source + ": ") + binding_cursor(queue.tag),
                                 {job, queue, source, intake});
    }
  });
}

Result<QueueScan::Intakes> write_queues(Job& job, std::vector<Declaration>& queues, Spool& spool,
                                        FileWriter& file, const QueueScan::FindNew& find_new) {
  const auto write = [&](const Queued& queued) {
    file.add(queued);
    ++job.totals.messages;
    return job.report();
  };
  auto intakes = QueueScan::run(job, queues, spool, write, find_new);
  if (!intakes) return intakes;
  std::erase_if(queues, [&](const Declaration& queue) { return !intakes->contains(queue.name); });
  for (const Declaration& queue : queues) file.add(queue);
  job.totals.queues = queues.size();
  return intakes;
}

// Old messages may have moved to a new queue, such as one for dead letters.
Result<std::vector<Declaration>> add_new_queues(Peer& peer, std::vector<Declaration>& queues) {
  auto created = declarations_of(peer);
  if (!created) return created;
  std::set<std::string> known;
  for (const Declaration& queue : queues) known.insert(queue.name);
  std::erase_if(*created, [&](const Declaration& one) {
    return !is_queue(one) || known.contains(one.name) ||
           !queue::settings_of(one.contract).value_or(queue::Settings{}).pattern.empty();
  });
  queues.insert(queues.end(), created->begin(), created->end());
  return created;
}

// A topic that is removed during the backup gets no declaration, so a restore skips its section.
Result<void> write_topics(Job& job, std::map<std::string, TopicDump>& dumps, Spool& spool, FileWriter& file) {
  for (; !dumps.empty(); dumps.erase(dumps.begin())) {
    TopicDump& dump = dumps.begin()->second;
    const Declaration& topic = dump.declaration();
    if (was_removed(job.peer, topic)) continue;
    const BackupTotals before = job.totals;
    if (auto written = has_history(topic.contract) ? dump.write(file, spool) : job.report(); !written) {
      if (!was_removed(job.peer, topic)) return written;
      job.totals = before;
      continue;
    }
    file.add(topic);
    ++job.totals.topics;
  }
  return {};
}

// An event that a binding has passed is in its queue. The order cursors, queues, topics therefore loses none.
Result<void> write_overlay(Job& job, Spool& spool, FileWriter& file) {
  const auto declarations = declarations_of(job.peer);
  if (!declarations) return declarations.error();
  if (declaration_of(job.peer, restore_topic))
    return Error{Errc::conflict,
                 "a restore is unfinished, so a backup would be incomplete: see 'boato health'"};
  if (std::ranges::any_of(*declarations,
                          [](const Declaration& one) { return wire::is_unsigned(one.contract); }))
    file.allow_unsigned_topics();
  std::vector<Declaration> queues;
  std::map<std::string, TopicDump> dumps;
  for (const Declaration& declaration : *declarations) {
    if (is_queue(declaration)) {
      queues.push_back(declaration);
      continue;
    }
    TopicDump& dump = dumps.try_emplace(declaration.name, job, declaration).first->second;
    if (!has_history(declaration.contract) || was_removed(job.peer, declaration)) continue;
    if (auto read = dump.read_cursors(); !read && !was_removed(job.peer, declaration)) return read;
  }
  const auto intakes =
      write_queues(job, queues, spool, file, [&] { return add_new_queues(job.peer, queues); });
  if (!intakes) return intakes.error();
  for (const Declaration& queue : queues) add_bindings(job, queue, intakes->at(queue.name), dumps);
  if (auto written = write_topics(job, dumps, spool, file); !written) return written;
  write_rules(job, file);
  return {};
}

Error queue_removed(std::string_view name) {
  return {Errc::no_such, "the queue " + std::string{name} + " was removed"};
}

Result<Declaration> declaration_of_queue(Peer& peer, std::string_view name) {
  if (const auto opened = peer.queue(name); !opened) return opened.error();
  auto declaration = declaration_of(peer, queue::topic_of(name));
  if (!declaration) return queue_removed(name);
  return std::move(*declaration);
}

Result<BackupTotals> write_stream(Job job, ByteSink sink, FileHandle spool_file,
                                  const std::function<Result<void>(Job&, Spool&, FileWriter&)>& write) {
  const std::uint64_t began_us = wall_now_us();
  FileWriter file{std::move(sink)};
  Spool spool{std::move(spool_file)};
  job.output = &file;
  if (const auto written = write(job, spool, file); !written) return written.error();
  file.add(Summary{began_us, job.totals.missing});
  if (const auto finished = file.finish(); !finished) return finished.error();
  return job.totals;
}

Result<BackupTotals> write_named_file(
    TransferKind kind, const std::string& path,
    const std::function<Result<BackupTotals>(ByteSink, FileHandle)>& write) {
  auto output = OutputFile::open(kind, path);
  auto spool = output ? open_unnamed_file(output->folder()) : output.error();
  if (!spool) return spool.error();
  auto totals = write(output->sink(), std::move(*spool));
  if (!totals) return totals;
  if (const auto committed = output->commit(totals->missing == 0); !committed) return committed.error();
  return totals;
}

}  // namespace
}  // namespace backup

Result<BackupTotals> back_up_to(Peer& peer, ByteSink sink, FileHandle spool, const BackupProgress& progress) {
  return backup::write_stream({peer, progress}, std::move(sink), std::move(spool), backup::write_overlay);
}

Result<BackupTotals> back_up(Peer& peer, const std::string& folder, const BackupProgress& progress) {
  return backup::write_named_file(TransferKind::backup, folder, [&](ByteSink sink, FileHandle spool) {
    return back_up_to(peer, std::move(sink), std::move(spool), progress);
  });
}

Result<BackupTotals> export_queue_to(Peer& peer, std::string_view queue, ByteSink sink, FileHandle spool,
                                     const BackupProgress& progress) {
  const auto declaration = backup::declaration_of_queue(peer, queue);
  if (!declaration) return declaration.error();
  const auto write = [&](backup::Job& job, backup::Spool& payloads,
                         backup::FileWriter& file) -> Result<void> {
    std::vector queues{*declaration};
    if (const auto written = backup::write_queues(job, queues, payloads, file, {}); !written)
      return written.error();
    return queues.empty() ? backup::queue_removed(queue) : Result<void>{};
  };
  return backup::write_stream({peer, progress}, std::move(sink), std::move(spool), write);
}

Result<BackupTotals> export_queue(Peer& peer, std::string_view queue, const std::string& file,
                                  const BackupProgress& progress) {
  return backup::write_named_file(TransferKind::queue, file, [&](ByteSink sink, FileHandle spool) {
    return export_queue_to(peer, queue, std::move(sink), std::move(spool), progress);
  });
}

Result<std::vector<Event>> peek_queue(Peer& peer, std::string_view queue, std::size_t count) {
  const auto declaration = backup::declaration_of_queue(peer, queue);
  if (!declaration) return declaration.error();
  HostCommon& common = *PeerAccess::impl(peer).common;
  std::vector<Event> events;
  const auto collect = [&](const backup::Queued& queued) -> Result<void> {
    if (queued.queue != queue || events.size() >= count) return {};
    const queue::Message& message = queued.message;
    const auto topic = std::make_shared<const std::string>(message.topic.empty() ? queue : message.topic);
    const auto lent = common.inbox.call([&] {
      const EventRef copy = common.home->slabs().copy(message.event);
      events.push_back(common.home->lend_event(copy, copy.bytes(), topic, message.id, message.number));
    });
    return lent ? Result<void>{} : Error{Errc::closed, "the peer is closed"};
  };
  backup::Job job{peer, {}};
  auto file = open_unnamed_file({});
  if (!file) return file.error();
  backup::Spool spool{std::move(*file)};
  const auto scanned = backup::QueueScan::run(job, {&*declaration, 1}, spool, collect);
  if (!scanned) return scanned.error();
  return events;
}

}  // namespace boato
