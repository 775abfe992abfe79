// SPDX-License-Identifier: Apache-2.0
// A topic record keeps the contacts that started last, even dead ones. An older member that finds no room
// among them becomes the record's one spare contact. That is an extension, so its version decides and not its
// age.
#pragma once

#include "overlay/effects/self.hpp"
#include "overlay/membership/topic_record.hpp"

#include <vector>

namespace boato {

inline constexpr std::uint8_t spare_contact_extension = 11;

// The roster entry of the spare contact. It is empty if there is none.
[[nodiscard]] Bytes spare_contact(const TopicRecord& record);
// The roster entries of all contacts, with the spare one first.
[[nodiscard]] std::vector<Bytes> contact_entries(const TopicRecord& record);
// The statement that makes `entry` the spare contact. It is empty if the entry is too long.
[[nodiscard]] std::vector<std::byte> sign_spare_contact(const Self& self, const TopicRecord& record,
                                                        Bytes entry);
// `entry` is a signed statement that parses.
[[nodiscard]] PeerId issuer_of(Bytes entry);

}  // namespace boato
