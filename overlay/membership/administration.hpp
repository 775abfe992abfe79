// SPDX-License-Identifier: Apache-2.0
// Which statements of the directory need the right to administer a topic.
#pragma once

#include "overlay/membership/topic_record.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace boato {

class Directory;

using AdministerCheck = std::function<bool(Time now, const PeerId& issuer, std::string_view name)>;

// The name of the topic that the statement would declare, change or remove. Empty if it needs no right.
// `record` is the directory's record under the statement's tag, if it has one.
[[nodiscard]] std::optional<std::string> administered_by(const Crypto& crypto, const Directory& directory,
                                                         const TopicRecord* record,
                                                         const wire::StatementView& statement);

// Whether the statement is the creation record of an unsigned topic.
[[nodiscard]] bool declares_unsigned(const Crypto& crypto, const wire::StatementView& statement);

}  // namespace boato
