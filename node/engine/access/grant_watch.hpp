// SPDX-License-Identifier: Apache-2.0
// Follows the expiry of grants: warns of those that end soon, and says when this peer's own one has changed.
#pragma once

#include "node/engine/delivery/log.hpp"
#include "overlay/access/access_table.hpp"

namespace boato {

class GrantWatch {
 public:
  GrantWatch(const AccessTable& access, const Self& self, HostLog& log)
      : access_{access}, self_{self}, log_{log} {}

  // Call it in every loop iteration. True: this peer may have lost rights since the last call.
  [[nodiscard]] bool step(Time now);
  void note_loss() { has_lost_ = true; }

 private:
  [[nodiscard]] bool expires_soon(Time now, const Rights& grant) const;
  void warn_of_expiry(Time now);

  const AccessTable& access_;
  const Self& self_;
  HostLog& log_;
  std::uint64_t revision_ = 0;
  bool was_valid_ = false, has_lost_ = false;
  Time warn_at_{}, quiet_until_{};
};

}  // namespace boato
