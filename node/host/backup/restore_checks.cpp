// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/restore_checks.hpp"

#include "node/engine/base/placement.hpp"
#include "node/host/api/lookup.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/api/reports.hpp"
#include "node/util/printable.hpp"
#include "overlay/base/text.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/parse/restore_topic.hpp"
#include "overlay/queue/settings.hpp"
#include "overlay/wire/origin.hpp"

namespace boato::backup {
namespace {

bool is_selected_by(const std::vector<std::string>& patterns, const std::string& name) {
  return std::ranges::any_of(
      patterns, [&](const std::string& pattern) { return pattern == name || pattern_takes(pattern, name); });
}

template <class Entries>
Result<void> keep_selected(Entries& entries, const std::vector<std::string>& patterns, const char* kind) {
  for (const std::string& pattern : patterns) {
    if (!is_topic_pattern(pattern))
      return Error{Errc::bad_name, "'" + printable(pattern) + "' is not a name or pattern"};
    if (std::ranges::none_of(entries,
                             [&](const auto& entry) { return is_selected_by({pattern}, entry.first); }))
      return Error{Errc::no_such,
                   std::string{"the backup has no "} + kind + ' ' + pattern + ": see 'boato backup --list'"};
  }
  std::erase_if(entries, [&](const auto& entry) { return !is_selected_by(patterns, entry.first); });
  return {};
}

Error name_in_use(const std::string& name, const char* how) {
  return {
      Errc::conflict,
      name + how + ": remove it, or restore into a new overlay before its applications and gateways start"};
}

Result<void> check_all_rights(Peer& peer, std::string_view name) {
  for (const Right right : {Right::administer, Right::publish, Right::subscribe})
    if (auto allowed = PeerAccess::impl(peer).common->rights.check(right, name); !allowed) return allowed;
  return {};
}

// Loop thread.
Result<void> check_placement(Host& host, Declaration& wanted, const std::optional<std::string>& other_place) {
  Contract& contract = wanted.contract;
  if (!contract.domain.empty() || !wire::has_replicas(contract)) return {};
  const std::size_t needed = std::max(contract.min_replicas, 1U);
  const auto count = [&] { return host.core().count_replicas_for(host.now(), wanted.name, contract); };
  if (other_place && !contract.place.empty() && count() < needed) contract.place = *other_place;
  const std::size_t replicas = count();
  if (replicas >= needed) return {};
  return Error{Errc::no_quorum,
               wanted.name + " would have " + std::to_string(replicas) + " replicas, and needs " +
                   std::to_string(needed) +
                   (contract.place.empty() ? ": start more storage nodes with data folders"
                                           : ": start storage nodes that match its placement " +
                                                 contract.place + ", or give another one with --place")};
}

// Loop thread. A configuration file may have declared the topic already.
Result<void> check_name(const PeerCore& core, const Declaration& wanted) {
  const TopicRecord* present = core.directory().find(wanted.name);
  if (!present || present->implicit) {
    if (core.domains().prefix_of(wanted.name))
      return name_in_use(wanted.name, " belongs to a prefix topic here");
    return check_no_lookalike(core, wanted.name);
  }
  Contract terms = wanted.contract;
  const std::string place = std::exchange(terms.place, {});
  if (present->accepts(terms) && accepts_placement(*present, place)) return {};
  return name_in_use(wanted.name, " exists here with another contract");
}

Result<void> check_declaration(Job& job, Declaration& wanted, const std::optional<std::string>& other_place) {
  if (auto allowed = check_all_rights(job.peer, wanted.name); !allowed) return allowed;
  const PeerImpl& impl = PeerAccess::impl(job.peer);
  Result<void> checked = Error{Errc::closed, "the peer is closed"};
  impl.common->inbox.call([&] {
    checked = check_placement(*impl.host, wanted, other_place);
    if (checked) checked = check_name(impl.host->core(), wanted);
  });
  return checked ? job.report() : checked;
}

// The topic at which a restore was interrupted is loaded anew, so it may have only events of the backup.
Result<void> check_unused(Job& job, const TopicContents& topic, const RestoreJournal& journal) {
  const auto present = declaration_of(job.peer, topic.declaration.name);
  if (!present || !has_history(present->contract) || journal.is_complete(present->name)) return {};
  const Error used =
      name_in_use(present->name, journal.resumes() ? " has new events here" : " has events here");
  if (!journal.resumes() && wire::is_total(present->contract.order)) {
    const auto bounds = bounds_of(job.peer, present->name);
    if (!bounds) return bounds.error();
    return bounds->last == 0 && present->first_number == 1 ? Result<void>{} : used;
  }
  const auto on_item = [&](const Item& item) -> Result<void> {
    if (!journal.resumes()) return used;
    const auto* event = std::get_if<Event>(&item);
    if (!event || event->find(wire::origin_attribute)) return job.report();
    const bool is_old = std::cmp_less_equal(event->time().time_since_epoch().count(), topic.events.newest_us);
    return is_old ? job.report() : used;
  };
  return scan_topic(job.peer, *present, on_item, present->first_number);
}

Result<void> check_topic(Job& job, TopicContents& topic, const std::optional<std::string>& other_place,
                         const RestoreJournal& journal) {
  if (auto valid = check_declaration(job, topic.declaration, other_place); !valid) return valid;
  for (const auto& [name, contract] : topic.members) {
    Declaration member{name, {}, contract};
    if (auto valid = check_declaration(job, member, other_place); !valid) return valid;
  }
  if (auto fits = check_fits_peer(job.peer, topic.declaration.name, topic.events, true); !fits) return fits;
  return check_unused(job, topic, journal);
}

Result<void> check_queue(Job& job, Declaration& wanted, const std::optional<std::string>& other_place,
                         const RestoreJournal& journal) {
  const auto settings = queue::settings_of(wanted.contract);
  if (!settings) return Error{Errc::bad_config, "the options of " + wanted.name + " need a later release"};
  if (auto valid = check_declaration(job, wanted, other_place); !valid) return valid;
  // The binding of an existing queue would read the restored events.
  if (!journal.resumes() && declaration_of(job.peer, wanted.name))
    return name_in_use(wanted.name, " exists here");
  if (settings->pattern.empty()) return {};
  return PeerAccess::impl(job.peer).common->rights.check(Right::subscribe, settings->pattern);
}

// It compares sums over all storage nodes, so a single disk can still fill up.
Result<void> check_disk_space(Peer& peer, const Contents& contents) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  std::uint64_t needed = 0, available = 0;
  const auto add = [&](const Declaration& wanted, const Volume& volume) {
    if (wanted.contract.durability != Durability::disk) return;
    impl.common->inbox.call([&] {
      needed +=
          volume.bytes * impl.host->core().count_replicas_for(impl.host->now(), wanted.name, wanted.contract);
    });
  };
  for (const auto& [name, topic] : contents.topics) add(topic.declaration, topic.events);
  for (const auto& [name, one] : contents.queues)
    if (one.declaration) add(*one.declaration, one.messages);
  std::map<PeerId, report::Question> questions;
  impl.common->inbox.call([&] {
    for (const auto& [id, node] : impl.host->core().nodes().all())
      if (node.is_storage_node() && (node.flags & wire::flag_storage) != 0) questions[id].summary = true;
  });
  std::size_t measured = 0;
  for (const auto& [id, node] : collect_reports(peer, questions, std::chrono::seconds{2}).by_peer) {
    if (!node.store) continue;
    available += node.store->disk_free;
    measured += node.store->disk_total > 0 ? 1U : 0U;
  }
  if (measured < questions.size() || measured == 0 || needed <= available) return {};
  return Error{Errc::disk_full, "the replicas need at least " + std::to_string(needed) +
                                    " bytes, and the storage nodes have " + std::to_string(available) +
                                    " free"};
}

}  // namespace

Result<void> select_contents(Contents& contents, const RestoreOptions& options) {
  if (options.topics.empty() && options.queues.empty()) return {};
  for (const auto& [name, topic] : contents.topics)
    for (const auto& member : topic.members)
      if (is_selected_by(options.topics, member.first) && !is_selected_by(options.topics, name))
        return Error{Errc::not_allowed, member.first + " belongs to the domain " + name +
                                            ": select the domain, which includes all its topics"};
  contents.rules.clear();
  const auto kept = keep_selected(contents.topics, options.topics, "topic");
  return kept ? keep_selected(contents.queues, options.queues, "queue") : kept;
}

// A message may exceed limits.payload_max, because its queue has accepted it before.
Result<void> check_fits_peer(Peer& peer, const std::string& name, const Volume& volume, bool is_topic) {
  constexpr std::size_t envelope_bytes = std::size_t{16} << 10;
  const PeerCommon& common = *PeerAccess::impl(peer).common;
  const bool exceeds_payload = is_topic && volume.largest_payload > common.payload_max;
  if (!exceeds_payload && volume.largest_payload + envelope_bytes <= common.cache_bytes_max) return {};
  return Error{Errc::too_large,
               name + " has a payload of " + std::to_string(volume.largest_payload) + " bytes: raise " +
                   (exceeds_payload ? "limits.payload_max" : "limits.cache_bytes_max") + " on the nodes"};
}

Result<void> check_restore(Job& job, Contents& contents, const RestoreOptions& options,
                           const RestoreJournal& journal) {
  const auto canonical = canonical_placement(options.place.value_or(""));
  if (!canonical) return canonical.error();
  const auto other_place = options.place ? std::optional{*canonical} : std::nullopt;
  for (auto& [name, topic] : contents.topics)
    if (auto valid = check_topic(job, topic, other_place, journal); !valid) return valid;
  for (auto& [name, one] : contents.queues) {
    if (auto fits = check_fits_peer(job.peer, "the queue " + name, one.messages, false); !fits) return fits;
    if (auto valid = one.declaration ? check_queue(job, *one.declaration, other_place, journal)
                                     : check_all_rights(job.peer, queue::topic_of(name));
        !valid)
      return valid;
  }
  if (auto allowed = check_all_rights(job.peer, restore_topic); !allowed) return allowed;
  return journal.resumes() ? Result<void>{} : check_disk_space(job.peer, contents);
}

}  // namespace boato::backup
