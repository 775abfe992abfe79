// SPDX-License-Identifier: Apache-2.0
// The calls that open, find and remove one topic, without regard to partitions. Peer documents their errors.
#pragma once

#include "node/engine/api/calls.hpp"

#include <memory>
#include <optional>
#include <string>

namespace boato {

[[nodiscard]] std::shared_ptr<TopicRequest> topic_request(std::string name, Duration within);
// The result is null if the request only finds a topic.
ApiCall<std::shared_ptr<TopicHandle>> ask_opener(PeerCommon& peer, std::shared_ptr<TopicRequest> request);
// Asks the neighbours about a name that this peer does not know, and opens nothing. The result is false if
// there is no such topic. An error means that the answer is unknown: timeout, no_quorum (the peer is out of
// touch), closed.
ApiCall<bool> look_up_topic(PeerCommon& peer, std::string name, Duration within);
// Waits until a restart cannot undo the changes of the directory so far. Errors: timeout.
ApiCall<void> store_catalog(PeerCommon& peer);

ApiCall<Topic> open_topic_call(PeerCommon& peer, std::string name, std::optional<Contract> contract,
                               Duration within);
// The same without check_not_reserved() and without the default retention.
ApiCall<Topic> open_any_topic_call(PeerCommon& peer, std::string name, std::optional<Contract> contract,
                                   Duration within);
ApiCall<Topic> find_topic_call(PeerCommon& peer, std::string name, Duration within);
ApiCall<void> remove_topic_call(PeerCommon& peer, std::string name);
// It fails with no_such as soon as the name belongs to a topic that is not meant.
ApiCall<void> remove_topic_call(PeerCommon& peer, std::string name, std::function<bool()> is_meant);

// A leaf asks its parent for the other leaves of a topic only when it needs them. Errors: timeout.
ApiCall<void> learn_all_members(PeerCommon& peer, TopicTag topic);

}  // namespace boato
