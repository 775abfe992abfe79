// SPDX-License-Identifier: Apache-2.0
// MemberWaiter implements Topic::wait_members. Loop thread only.
#pragma once

#include <boato/result.hpp>

#include "node/engine/base/answer.hpp"
#include "overlay/base/strong.hpp"

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace boato {

class PeerCore;

struct MembersRequest {
  TopicTag topic;  // for a topic in a domain, the carrier's tag
  std::string name;
  std::size_t count = 0;
  Duration within{};
  Answer<Result<void>> answer;
};

class MemberWaiter {
 public:
  MemberWaiter(const PeerId& self, PeerCore& core) : self_{self}, core_{core} {}

  void add(Time now, std::shared_ptr<MembersRequest> request);
  // Answers each request whose topic has enough other subscribers, is closed, or has timed out.
  void process_pending(Time now);
  void fail_all(const Error& error);

 private:
  struct Wait {
    std::shared_ptr<MembersRequest> request;
    Time deadline{};
  };

  // Returns true if the request was answered.
  bool try_answer(Time now, const Wait& wait);

  const PeerId self_;
  PeerCore& core_;
  std::vector<Wait> waits_;
};

}  // namespace boato
