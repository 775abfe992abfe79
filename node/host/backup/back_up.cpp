// SPDX-License-Identifier: Apache-2.0
// back_up(), export_queue() and peek_queue().
#include <boato/admin.hpp>
#include <boato/backup.hpp>

#include "node/host/api/peer_impl.hpp"
#include "node/host/backup/queue_scan.hpp"
#include "node/host/backup/topic_dump.hpp"
#include "node/host/queues/binding.hpp"

#include <algorithm>
#include <filesystem>

namespace boato {
namespace backup {
namespace {

void write_rules(Job& job, FileWriter& file) {
  const PeerImpl& impl = PeerAccess::impl(job.peer);
  std::vector<queue::Buffer> statements;
  impl.common->inbox.call([&] {
    for (const auto& [place, rule] : impl.host->core().access().rules()) statements.push_back(rule.statement);
  });
  for (const queue::Buffer& statement : statements) file.add(Rule{statement});
  job.totals.rules = statements.size();
}

void expect_binding_cursors(Peer& peer, const Declaration& queue, std::map<std::string, TopicDump>& dumps) {
  const auto settings = queue::settings_of(queue.contract);
  if (!settings || settings->pattern.empty()) return;
  const PeerImpl& impl = PeerAccess::impl(peer);
  impl.common->inbox.call([&] {
    const PeerCore& core = impl.host->core();
    for (const std::string& source : disk_sources(core, settings->pattern)) {
      const TopicRecord* carrier =
          has_wildcard(source) ? core.domains().prefix_of(source) : core.domains().carrier(source);
      if (const auto dump = carrier ? dumps.find(carrier->name) : dumps.end(); dump != dumps.end())
        dump->second.expect_cursor((source == carrier->name ? "" : source + ": ") +
                                   binding_cursor(queue.tag));
    }
  });
}

Result<void> write_queues(Job& job, std::span<const Declaration> queues, const std::string& path,
                          FileWriter& file) {
  job.totals.queues = queues.size();
  const std::string folder = std::filesystem::absolute(path).parent_path();
  return QueueScan::run(job, queues, folder, [&](const Queued& queued) {
    file.add(queued);
    ++job.totals.messages;
    return job.report();
  });
}

// An event that a binding has passed is in its queue. The order cursors, queues, topics therefore loses none.
Result<void> write_overlay(Job& job, const std::string& path) {
  const auto declarations = declarations_of(job.peer);
  if (!declarations) return declarations.error();
  FileWriter file{path};
  write_rules(job, file);
  std::vector<Declaration> queues;
  std::map<std::string, TopicDump> dumps;
  for (const Declaration& declaration : *declarations) {
    file.add(declaration);
    if (is_queue(declaration)) {
      queues.push_back(declaration);
      continue;
    }
    ++job.totals.topics;
    if (!has_history(declaration.contract)) continue;
    TopicDump& dump = dumps.try_emplace(declaration.name, job, declaration).first->second;
    if (auto read = dump.read_cursors(); !read) return read;
  }
  for (const Declaration& queue : queues) expect_binding_cursors(job.peer, queue, dumps);
  if (auto written = write_queues(job, queues, path, file); !written) return written;
  for (auto& [name, dump] : dumps)
    if (auto written = dump.write(file); !written) return written;
  return file.finish();
}

Result<Declaration> declaration_of_queue(Peer& peer, std::string_view name) {
  if (const auto opened = peer.queue(name); !opened) return opened.error();
  const auto declarations = declarations_of(peer);
  if (!declarations) return declarations.error();
  const auto found = std::ranges::find(*declarations, queue::topic_of(name), &Declaration::name);
  if (found == declarations->end())
    return Error{Errc::no_such, "the queue " + std::string{name} + " was removed"};
  return *found;
}

}  // namespace
}  // namespace backup

Result<BackupTotals> back_up(Peer& peer, const std::string& folder, const BackupProgress& progress) {
  std::error_code error;
  if (folder.find('\0') == std::string::npos) std::filesystem::create_directories(folder, error);
  if (error)
    return Error{Errc::bad_config, "the folder " + folder + " cannot be created: " + error.message()};
  const auto path = backup::file_target(backup::file_in(folder));
  if (!path) return path.error();
  backup::Job job{peer, progress};
  if (auto written = backup::write_overlay(job, *path); !written) return written.error();
  return job.totals;
}

Result<BackupTotals> export_queue(Peer& peer, std::string_view queue, const std::string& file,
                                  const BackupProgress& progress) {
  const auto declaration = backup::declaration_of_queue(peer, queue);
  if (!declaration) return declaration.error();
  const auto path = backup::file_target(file);
  if (!path) return path.error();
  backup::Job job{peer, progress};
  backup::FileWriter writer{*path};
  writer.add(*declaration);
  if (auto written = backup::write_queues(job, {&*declaration, 1}, *path, writer); !written)
    return written.error();
  if (auto finished = writer.finish(); !finished) return finished.error();
  return job.totals;
}

Result<std::vector<Event>> peek_queue(Peer& peer, std::string_view queue, std::size_t count) {
  const auto declaration = backup::declaration_of_queue(peer, queue);
  if (!declaration) return declaration.error();
  PeerCommon& common = *PeerAccess::impl(peer).common;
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
  std::error_code error;
  const auto scanned =
      backup::QueueScan::run(job, {&*declaration, 1}, std::filesystem::temp_directory_path(error), collect);
  if (!scanned) return scanned.error();
  return events;
}

}  // namespace boato
