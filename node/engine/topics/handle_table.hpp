// SPDX-License-Identifier: Apache-2.0
// HandleTable holds the handles of the topics that this peer has opened for publishing. Loop thread only.
//
// The core knows a domain as one topic, the carrier, which carries the events of all topics in the domain.
// Each topic in a domain has its own handle. These handles share the carrier's tag, outbox and receipts.
#pragma once

#include "node/engine/topics/peer_common.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

class PeerCore;

class HandleTable {
 public:
  HandleTable(PeerCommon& common, PeerCore& core) : common_{common}, core_{core} {}

  // Returns null if the topic is not open for publishing. For a domain, returns the carrier's handle.
  [[nodiscard]] const TopicHandle* find(TopicTag tag) const;
  // The handles of all topics, including those in domains.
  [[nodiscard]] std::vector<std::shared_ptr<TopicHandle>> all() const;

  // Opens a topic in the core and creates the handle of its carrier. The table holds one use of each carrier,
  // however many handles the application has. Errors: those of PeerCore::open_topic.
  Result<TopicTag, Errc> open(Time now, const std::string& name, const std::optional<Contract>& contract,
                              const std::shared_ptr<PeerCommon>& peer);
  // Returns the handle for `name`, which is the topic `tag` or a topic in its domain. The handle of a topic
  // in a domain is created on first use. Requires that find(tag) succeeds.
  [[nodiscard]] std::shared_ptr<TopicHandle> acquire(TopicTag tag, const std::string& name);
  // Discards the topic's queued events, closes its receipts and removes its handles. Returns the number of
  // discarded events.
  std::uint64_t remove(TopicTag tag, const std::string& reason);
  // Copies the topic's current contract and replica count into its handles.
  void refresh(TopicTag tag);
  // Call it in every loop iteration. Keeps the names apart in the batches of topics that have partial
  // readers.
  void follow_grants(Time now);
  // Invalidates the handles that the application holds. The stream, its queued events and its receipts go on,
  // and acquire() returns a new handle.
  void revoke(TopicTag tag);
  // Redirects a handle whose name has another carrier now. Without a successor the handle is closed.
  void supersede(const std::shared_ptr<TopicHandle>& handle, std::shared_ptr<TopicHandle> successor);
  // Invalidates the handle of one topic in a domain. The other topics in the domain stay open.
  void remove_from_domain(TopicTag own_tag);

  // Closes the implicit topics that the application no longer holds, as far as the core lets them go. Returns
  // true if it has closed any.
  bool release_unused(Time now);
  // Whether release_unused() may make room for another topic soon.
  [[nodiscard]] bool has_unused() const;

  // The number of events in outboxes.
  [[nodiscard]] std::uint64_t queued_events() const;
  // The number of events in reliable topics that no other member has acknowledged.
  [[nodiscard]] std::uint64_t unacknowledged_events() const;

  // Makes all outboxes reject new events. Queued events stay queued.
  void close_outboxes();
  // Discards all queued events and closes all receipts.
  void close();

 private:
  struct DomainTopic {
    TopicTag own_tag;  // handle->tag is the carrier's tag
    std::shared_ptr<TopicHandle> handle;
  };
  struct Entry {
    std::shared_ptr<TopicHandle> handle;
    std::map<std::string_view, DomainTopic> domain_topics;  // each key points into its handle
    std::size_t prune_at = 0;                               // a size of domain_topics
  };

  void add(TopicTag tag, const std::shared_ptr<PeerCommon>& peer);
  [[nodiscard]] static bool is_unused(const Entry& entry);
  // Drops the handles of topics in the domain that the application no longer holds.
  static void prune(Entry& entry);
  [[nodiscard]] static std::shared_ptr<TopicHandle> share_stream(const TopicHandle& with,
                                                                 const std::string& name, Contract contract);
  std::uint64_t shut_down(const TopicHandle& handle, const std::string& reason);

  void separate_names(const TopicHandle& handle) const;

  PeerCommon& common_;
  PeerCore& core_;
  std::uint64_t grants_digest_ = 0;
  Time follow_grants_at_{};
  std::map<TopicTag, Entry> entries_;
  Time checked_at_{};  // by release_unused()
};

}  // namespace boato
