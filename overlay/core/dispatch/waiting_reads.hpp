// SPDX-License-Identifier: Apache-2.0
// A replica on disk stores an announcement with its next write, which may be a while away. A reader of the
// order channel would miss that announcement and ask again a second later. Its request therefore causes the
// write, and waits here for the sync.
#pragma once

#include "overlay/core/base/frame.hpp"
#include "overlay/core/base/topic_table.hpp"
#include "overlay/replica/journal.hpp"

#include <vector>

namespace boato {

class WaitingReads {
 public:
  struct Request {
    LinkInfo from;
    std::vector<std::byte> bytes;
    PersistNumber write;
  };

  WaitingReads(const TopicTable& topics, Journal& journal) : topics_{topics}, journal_{journal} {}

  // `in` stands before the frame's fields. Returns true if the frame waits.
  [[nodiscard]] bool hold(Time now, const LinkInfo& from, const Frame& frame, wire::Kind kind,
                          wire::Cursor in);
  // Removes and returns the requests that have waited for this write or an earlier one.
  [[nodiscard]] std::vector<Request> take(PersistNumber synced);

 private:
  const TopicTable& topics_;
  Journal& journal_;
  std::vector<Request> requests_;
};

}  // namespace boato
