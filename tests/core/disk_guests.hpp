// SPDX-License-Identifier: Apache-2.0
// Three storage nodes with real stores in the lab, one subscribing program, and guests that publish once.
#pragma once

#include "node/host/storage/store_reads.hpp"
#include "tests/multicast/lab.hpp"

#include <array>
#include <cstdlib>
#include <filesystem>
#include <string>

namespace boato::lab {

class DiskGuests {
 public:
  static constexpr std::size_t nodes = 3, subscriber = 3, guest = 4;

  DiskGuests(const CoreConfig& config, Contract contract) : lab{0, config} {
    BOATO_CHECK(::mkdtemp(root_.data()) != nullptr);
    lab.persist = [this](std::size_t node, Persist&& writes) {
      disks_.at(node).writes.push_back(std::move(writes));
    };
    lab.read = [this](std::size_t node, const ReadWish& wish) { disks_.at(node).reads.push_back(wish); };
    lab.answer = [this](std::size_t node) {
      if (node < nodes) answer(node);
    };
    for (std::size_t node = 0; node < nodes; ++node) {
      open_store(node);
      lab.add(wire::flag_storage, 0, NodeRole::storage);
    }
    lab.add();
    lab.kill(lab.add());
    lab.pass(std::chrono::seconds{10});
    contract.durability = Durability::disk;
    contract.replicas = nodes;
    BOATO_CHECK(until([&] {
      if (tag != TopicTag{}) return true;
      if (const auto opened = lab.at(0).core->open_topic(lab.now(), "t", contract, Use::subscribe))
        tag = *opened;
      lab.settle(0);
      return false;
    }));
    lab.pass(std::chrono::seconds{2});
    lab.open(subscriber, Use::subscribe);
    EXPECT_TRUE(lab.gather(tag));
    lab.pass(std::chrono::seconds{5});
  }
  DiskGuests(const DiskGuests&) = delete;
  DiskGuests& operator=(const DiskGuests&) = delete;
  ~DiskGuests() {
    for (Disk& disk : disks_) disk.store.reset();
    std::error_code ignored;
    std::filesystem::remove_all(root_, ignored);
  }

  // False: the condition does not hold within ten minutes.
  template <class Condition>
  bool until(const Condition& condition) {
    const Time began = lab.now();
    while (!condition() && lab.now() - began < std::chrono::minutes{10})
      lab.pass(std::chrono::milliseconds{5} + (lab.now() - began) / 16);
    return condition();
  }

  // The payload is the number of earlier events. True: the event has a `stored` receipt.
  bool publish(std::size_t publisher) {
    lab.publish(publisher, tag, std::to_string(events++));
    const Lab::Peer& peer = lab.at(publisher);
    return until([&] {
      return std::ranges::any_of(peer.taken, [&](const TakenNotice& taken) {
        return taken.stored() && taken.last.raw() == peer.published;
      });
    });
  }

  // One process publishes one event, which takes a second. Equal keys give the same identity.
  bool run(std::uint32_t key) {
    lab.start_guest(guest, key);
    PeerCore& core = *lab.at(guest).core;
    if (!until([&] { return core.directory().find(tag) != nullptr; })) return false;
    lab.open(guest, Use::publish);
    if (!until([&] { return core.topic_ready(tag); }) || !publish(guest)) return false;
    until([&] { return !core.should_stay(lab.now()); });
    core.leave(lab.now());
    lab.settle(guest);
    lab.pass(std::chrono::milliseconds{5});
    lab.kill(guest);
    lab.pass(std::chrono::seconds{1});
    return true;
  }

  // Returns the payloads of the history, as the subscribing program reads it.
  std::vector<std::string> replay(const PastStart& start = {PastKind::beginning},
                                  const std::string& cursor = {}) {
    Lab::Peer& peer = lab.at(subscriber);
    auto live = std::exchange(peer.got, {});
    const ReaderId reader = *peer.core->open_reader(lab.now(), tag, start, cursor);
    lab.settle(subscriber);
    EXPECT_TRUE(until([&] {
      return std::ranges::any_of(peer.notices, [&](const TopicNotice& notice) {
        return notice.kind == TopicNotice::Kind::live && notice.reader == reader;
      });
    }));
    peer.core->close_reader(lab.now(), tag, reader);
    lab.settle(subscriber);
    std::vector<std::string> payloads;
    for (Got& got : std::exchange(peer.got, std::move(live))) payloads.push_back(std::move(got.payload));
    return payloads;
  }

  // The node subscribes at once. True: it is a current replica again.
  bool restart(std::size_t node, bool loses_disk) {
    lab.kill(node);
    disks_[node].reader.reset();
    disks_[node].store.reset();
    if (loses_disk) std::filesystem::remove_all(folder(node));
    open_store(node);
    std::vector<StoredTopic> stored;
    EXPECT_TRUE(read_stored_topics(folder(node), stored).has_value());
    lab.restart(node, (node + 1) % nodes, {}, std::move(stored));
    lab.open(node, Use::subscribe);
    return until([&] {
      const auto view = lab.at(node).core->topic(tag);
      return view && view->keeps && view->replica.is_current();
    });
  }

  [[nodiscard]] std::uint64_t stored_streams(std::size_t node) {
    return disks_[node].store->book().store.streams;
  }
  [[nodiscard]] std::string folder(std::size_t node) const { return root_ + '/' + std::to_string(node); }

  Lab lab;
  TopicTag tag;
  std::uint32_t events = 0;
  bool fails_reads = false;

 private:
  struct Disk {
    std::unique_ptr<LogStore> store;
    std::optional<LogReader> reader;
    std::vector<Persist> writes;
    std::vector<ReadWish> reads;
  };

  void open_store(std::size_t node) {
    std::filesystem::create_directories(folder(node));
    disks_[node].store =
        std::move(*LogStore::open({folder(node), nullptr, 1, {.reserve = 4096}, [] { return Space{}; }}));
    disks_[node].reader.emplace(folder(node), nullptr);
  }

  void answer(std::size_t node) {
    Disk& disk = disks_[node];
    PeerCore& core = *lab.at(node).core;
    std::vector<Persisted> answers;
    if (!disk.writes.empty()) BOATO_CHECK(disk.store->commit(std::exchange(disk.writes, {}), answers));
    for (const Persisted& persisted : answers) core.on_persisted(lab.now(), persisted);
    if (!answers.empty() && (disk.store->has_chores() || disk.store->counts().commits % 1024 == 0))
      disk.store->idle();
    for (const ReadWish& wish : std::exchange(disk.reads, {})) {
      BOATO_CHECK(disk.store->flush());
      HostStore::Read read = read_store(*disk.reader, wish);
      if (fails_reads) read = {wish, {.failed = true}, {}};
      for (const auto& batch : read.batches) read.answer.batches.push_back(lab.slabs().copy(batch));
      core.on_read(lab.now(), wish, read.answer);
    }
  }

  // A sync costs nothing in memory.
  std::string root_ = "/dev/shm/boato-guests-XXXXXX";
  std::array<Disk, nodes> disks_;
};

}  // namespace boato::lab
