// SPDX-License-Identifier: Apache-2.0
// The functions of boato/transfer.hpp for files that the caller has opened.
#pragma once

#include <boato/transfer.hpp>

#include "node/host/base/transfer_files.hpp"

namespace boato {

struct TopicExport {
  Transfer counts;
  bool is_complete = true;  // a quorum has answered, and only expired events are missing
};

[[nodiscard]] Result<TopicExport> export_topic_to(Peer& peer, std::string_view topic, ByteSink sink,
                                                  Duration within, bool from_minority);
// It ends with Errc::closed when `goes_on` returns false.
[[nodiscard]] Result<Transfer> import_topic_from(Peer& peer, const InputFile& file, std::string_view name,
                                                 Duration within, const std::function<bool()>& goes_on);

}  // namespace boato
