// SPDX-License-Identifier: Apache-2.0
// Changes the replica set of a topic. The replicas of a disk topic agree on a change with NOMINATE messages.
// The voters of an ordered topic commit it in their log. The directory then spreads the result.
#pragma once

#include "overlay/core/consensus/sequencer_driver.hpp"

namespace boato {

class Reconfigurator {
 public:
  Reconfigurator(PeerContext& peer, TopicTable& topics, ReplicaStorage& storage, ReplicaManager& replicas,
                 OrderChannels& channels, HistoryReaders& readers, DeliveryPipeline& delivery,
                 RosterDriver& rosters, TopicManager& manager, SequencerDriver& sequencers)
      : peer_{peer},
        topics_{topics},
        storage_{storage},
        replicas_{replicas},
        channels_{channels},
        readers_{readers},
        delivery_{delivery},
        rosters_{rosters},
        manager_{manager},
        sequencers_{sequencers} {}

  void on(Time now, const LinkInfo& from, const wire::Nominate& message);
  void on(Time now, const LinkInfo& from, const wire::Nominated& message);
  void on_deadline(Time now, TopicState& topic);
  // Call it after a deadline of the topic's voter.
  void recall_newcomers(Time now, TopicState& topic);

  // Applies a newer configuration of the same creation record. Sequence numbers continue.
  void apply_configuration(Time now, TopicState& topic, const TopicRecord& record);
  // Applies an updated retention and number of replicas.
  void apply_contract(Time now, TopicState& topic, const TopicRecord& record);
  // Switches to the replicas of an older creation record with the same contract. This peer sends them its own
  // cached events, and keeps serving what it has stored.
  void adopt_record(Time now, TopicState& topic, const TopicRecord& record);

  // Starts all replicas on disk again, as after the loss of a disk.
  void on_store_replaced(Time now, Incarnation store);

 private:
  void prepare_as_nominee(Time now, const LinkInfo& from, const wire::Nominate& message);
  void propose_voters(Time now, TopicState& topic, const LinkInfo& from, const wire::Nominate& message);
  void become_replica(Time now, TopicState& topic, const TopicRecord& record);
  void apply_voters(Time now, TopicState& topic, const TopicRecord& record);
  [[nodiscard]] bool same_channel(const TopicState& topic, const TopicRecord& record) const;
  void adopt_voters(Time now, TopicState& topic, const TopicRecord& record);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaStorage& storage_;
  ReplicaManager& replicas_;
  OrderChannels& channels_;
  HistoryReaders& readers_;
  DeliveryPipeline& delivery_;
  RosterDriver& rosters_;
  TopicManager& manager_;
  SequencerDriver& sequencers_;
};

}  // namespace boato
