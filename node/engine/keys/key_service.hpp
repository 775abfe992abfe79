// SPDX-License-Identifier: Apache-2.0
// Asks the replicas of a compacted topic for a key, and passes the queries of other peers to the KeyServer.
// Loop thread only.
#pragma once

#include "node/engine/keys/endorsement_exchange.hpp"
#include "node/engine/keys/key_server.hpp"
#include "node/engine/keys/key_votes.hpp"
#include "overlay/wire/replica_set.hpp"

#include <memory>

namespace boato {

class KeyService {
 public:
  struct Round {
    TopicTag topic;
    wire::KeyQuery query;
    std::string key;
    wire::ReplicaSet replicas;
    std::map<PeerId, LinkedPeer> asked{};
    KeyVotes votes{};
    std::size_t awaited = 0, unlinked = 0;  // These replicas have not answered.
  };

  KeyService(PeerCore& core, std::size_t index_bytes_max)
      : core_{core}, server_{core, outbox_, index_bytes_max} {}

  // The round goes on as long as the caller holds it.
  [[nodiscard]] std::shared_ptr<Round> ask(const TopicRecord& topic, std::string key);
  // False: the message is for another service, or is malformed.
  bool on_direct(Time now, const DirectMessage& message);
  void step(Time now);
  [[nodiscard]] Time next_deadline() const { return outbox_.next_deadline(); }
  [[nodiscard]] KeyServer& server() { return server_; }
  [[nodiscard]] EndorsementExchange& endorsements() { return endorsements_; }

 private:
  void ask_linked(Round& round);

  PeerCore& core_;
  DirectOutbox outbox_{core_};
  KeyServer server_;
  EndorsementExchange endorsements_{core_, outbox_};
  std::map<std::uint64_t, std::weak_ptr<Round>> rounds_;
  std::uint64_t last_query_ = 0;
};

}  // namespace boato
