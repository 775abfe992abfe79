// SPDX-License-Identifier: Apache-2.0
// Runs the machines of every topic whose deadline has come.
#pragma once

#include "overlay/base/turns.hpp"
#include "overlay/core/consensus/reconfigurator.hpp"
#include "overlay/core/streams/stream_retirer.hpp"
#include "overlay/core/topics/number_poller.hpp"
#include "overlay/multicast/repair/waiting_repairs.hpp"

namespace boato {

class TopicTimers {
 public:
  TopicTimers(PeerContext& peer, TopicTable& topics, ReplicaManager& replicas, OrderChannels& channels,
              HistoryReaders& readers, DeliveryPipeline& delivery, RosterDriver& rosters,
              TopicManager& manager, Reconfigurator& reconfigurator)
      : peer_{peer},
        topics_{topics},
        replicas_{replicas},
        channels_{channels},
        readers_{readers},
        delivery_{delivery},
        rosters_{rosters},
        manager_{manager},
        reconfigurator_{reconfigurator} {}

  // `repairs` are received but not yet processed. A topic with such repairs does not give up on its holes.
  void run_due(Time now, const WaitingRepairs& repairs);

 private:
  void run(Time now, TopicState& topic, bool repairs_waiting);
  void run_ordering(Time now, TopicState& topic);
  void pace_retry(Time now, OrderVoter& voter);
  void run_readers(Time now, TopicState& topic);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaManager& replicas_;
  OrderChannels& channels_;
  HistoryReaders& readers_;
  DeliveryPipeline& delivery_;
  RosterDriver& rosters_;
  TopicManager& manager_;
  Reconfigurator& reconfigurator_;
  StreamRetirer retirer_{peer_};
  NumberPoller poller_{peer_, topics_, delivery_, rosters_};
  Turns idle_retries_{std::chrono::milliseconds{1}, 256};
  std::vector<Puller::Lost> lost_;  // scratch space
};

}  // namespace boato
