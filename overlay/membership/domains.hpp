// SPDX-License-Identifier: Apache-2.0
// Topics that share one order and one causality. One topic names the domain and carries the events of all,
// each with the name of its own (wire/event_topic.hpp); the others are records of the directory whose
// contract says no more than whose domain they are of, and cost no more than that. So every promise of the
// one holds across all of them. Knows the directory; does not know who uses which topic.
//
// A prefix topic is a domain whose topics have no records. It carries every name under it that is not
// declared itself, even if the name still has an implicit record. Of nested prefixes the innermost applies.
#pragma once

#include <boato/result.hpp>

#include "overlay/base/prefix.hpp"
#include "overlay/membership/directory.hpp"

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace boato {

class Domains {
 public:
  explicit Domains(const Directory& directory) : directory_{directory} {}  // which outlives this

  // The topic that carries the events of this one: its domain's, or itself. Null: one of them is not known.
  [[nodiscard]] const TopicRecord* carrier(const TopicRecord& topic) const;
  [[nodiscard]] const TopicRecord* carrier(std::string_view name) const;
  // The prefix topic that carries this name, or every name of this pattern. Null: there is none, or the name
  // is declared itself.
  [[nodiscard]] const TopicRecord* prefix_of(std::string_view name) const;
  // The innermost prefix topic above the name, whether or not the name is declared.
  [[nodiscard]] const TopicRecord* enclosing(std::string_view name) const;
  // The implicit topic that a prefix topic has replaced for this name. A peer that does not know the prefix
  // topic may still publish there.
  [[nodiscard]] const TopicRecord* shadowed(std::string_view name) const;

  // Whose domain a topic is of, as it is known, else as it is declared now; empty: its own. Errors: no_such
  // (there is no such domain), not_allowed (the topic that is to name it is of another one), conflict (what
  // is declared is not what the domain promises).
  [[nodiscard]] Result<std::string, Errc> of(std::string_view name,
                                             const std::optional<Contract>& declared) const;

  // A record that is new.
  void learn(const TopicRecord& topic);
  // Whether other topics may travel in this one.
  [[nodiscard]] bool has(std::string_view name) const { return name.ends_with('#') || names_.contains(name); }
  // Calls f(const TopicRecord&) for each of those.
  template <class F>
  void each_in(std::string_view name, F&& f) const {
    if (!names_.contains(name)) return;
    directory_.each([&](const TopicRecord& other) {
      if (other.contract.domain == name) f(other);
    });
  }
  // Whether a pattern takes the topic, or one that travels in it.
  [[nodiscard]] bool takes_any(std::string_view pattern, std::string_view name) const;

 private:
  const Directory& directory_;
  std::set<std::string, std::less<>> names_;  // no more than there are records
};

}  // namespace boato
