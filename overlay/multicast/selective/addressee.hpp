// SPDX-License-Identifier: Apache-2.0
// One member, as targets of events ask about it: by its key and by its attributes. What a target said is kept
// while the attributes stay, so events with one target parse and judge it once. Knows targets; does not know
// rosters or links.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/wire/batch.hpp"

#include <array>
#include <cstddef>
#include <string>

namespace boato {

class Addressee {
 public:
  explicit Addressee(const PeerId& id) : id_{id} {}

  // Encoded as in a roster entry; copied.
  void set_attributes(Bytes attributes);
  // Whether the event is for this member. Of a target that cannot be read nobody is meant.
  [[nodiscard]] bool is_meant(const wire::EventView& event);

 private:
  static constexpr std::size_t known_max = 16;  // x at most 300 B
  struct Known {
    std::string where;
    bool takes = false;
  };
  PeerId id_;
  std::string attributes_;
  std::array<Known, known_max> known_{};
  std::size_t next_ = 0;
};

// Whether a predicate, as a target has it, takes a member with these attributes. False if it is none.
[[nodiscard]] bool takes_member(std::string_view where, Bytes attributes);

}  // namespace boato
