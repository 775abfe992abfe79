// SPDX-License-Identifier: Apache-2.0
// The names of the topics that boato's own services use.
#pragma once

#include <boato/types.hpp>

#include <string>
#include <string_view>

namespace boato {

inline constexpr std::string_view group_topics = "boato/group/";
inline constexpr std::string_view queue_topics = "boato/queue/";
inline constexpr std::string_view request_topics = "boato/request/";
inline constexpr std::string_view audit_topic = "boato/audit/refused";
// Contract::note of a group with hidden members begins with this.
inline constexpr std::string_view hidden_members_note = "hidden members;";

[[nodiscard]] inline bool is_group_topic(std::string_view topic) { return topic.starts_with(group_topics); }

[[nodiscard]] inline bool hides_members(std::string_view topic, const Contract& contract) {
  return is_group_topic(topic) && contract.note.starts_with(hidden_members_note);
}

// Any peer may declare these topics, because using their service does so.
[[nodiscard]] inline bool is_declared_by_use(std::string_view topic) {
  return topic == audit_topic || topic.starts_with(request_topics);
}

// The topic whose members answer requests for this name or pattern.
[[nodiscard]] inline std::string request_topic_of(std::string_view name) {
  return std::string{request_topics}.append(name.substr(0, name.find('/')));
}

}  // namespace boato
