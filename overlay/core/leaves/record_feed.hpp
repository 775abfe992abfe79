// SPDX-License-Identifier: Apache-2.0
// A parent's directory service: it sends each leaf the records of the names and patterns that the leaf
// watches.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/directory/name_lookup.hpp"
#include "overlay/wire/leaf_messages.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace boato {

class RecordFeed {
 public:
  RecordFeed(PeerContext& peer, NameLookup& names) : peer_{peer}, names_{names} {}

  void on(Time now, const LinkInfo& from, const wire::LeafWatch& message);
  // The links of the leaves whose parent this peer is.
  [[nodiscard]] std::vector<LinkId> leaves() const;
  // True once if the topic's record has arrived while a leaf had a pattern for it.
  [[nodiscard]] bool take_new_for_pattern(TopicTag tag) { return new_for_patterns_.erase(tag) > 0; }
  void on_link_down(LinkId link) { leaves_.erase(link); }
  // The leaf joins this topic by itself, so it needs its contacts.
  void send_contacts(Time now, LinkId leaf, const TopicRecord& record);
  // Call it before the directory's changes are cleared.
  void finish_step(Time now);

 private:
  struct Leaf {
    std::set<std::string, std::less<>> names, patterns;
    std::set<TopicTag> unsponsored;
    [[nodiscard]] bool watches(const TopicRecord& record) const;
    [[nodiscard]] bool needs_contacts(const TopicRecord& record) const;
  };

  void note_new_record(TopicTag tag);
  void answer(Time now, LinkId link, const Leaf& leaf, std::string_view pattern);
  void push(Time now, LinkId link, const Leaf& leaf, const TopicRecord& record);

  PeerContext& peer_;
  NameLookup& names_;
  std::map<LinkId, Leaf> leaves_;
  std::map<std::string, std::vector<NameLookup::Question>> unanswered_;
  std::set<TopicTag> new_for_patterns_;
  bool is_informed_ = false;  // This peer has had the overlay's records.
};

}  // namespace boato
