// SPDX-License-Identifier: Apache-2.0
// The real world of one peer: a libuv loop on a thread of its own that runs the core over sockets.
// A turn: sockets are read and tasks run, the core answers with effects, these are carried out until there
// are none, then what waits on links is written and subscriptions are woken. Nothing here has a rule of the
// protocol; everything of the core is touched by the loop thread alone.
#pragma once

#include <boato/peer.hpp>

#include "node/host/access/access_keeper.hpp"
#include "node/host/base/drop_table.hpp"
#include "node/host/base/pending_calls.hpp"
#include "node/host/config/secrets.hpp"
#include "node/host/config/settings.hpp"
#include "node/host/inspect/descriptor_watch.hpp"
#include "node/host/inspect/device_watch.hpp"
#include "node/host/inspect/healing_watch.hpp"
#include "node/host/inspect/host_inspector.hpp"
#include "node/host/inspect/network_monitor.hpp"
#include "node/host/inspect/node_log.hpp"
#include "node/host/inspect/node_reporter.hpp"
#include "node/host/inspect/report_exchange.hpp"
#include "node/host/inspect/state_log.hpp"
#include "node/host/net/discovery.hpp"
#include "node/host/net/network.hpp"
#include "node/host/net/own_addresses.hpp"
#include "node/host/net/seed_list.hpp"
#include "node/host/queues/local_queues.hpp"
#include "node/host/requests/local_requests.hpp"
#include "node/host/storage/catalog_keeper.hpp"
#include "node/host/storage/host_store.hpp"
#include "node/host/storage/store_refill.hpp"
#include "node/host/topics/local_topics.hpp"
#include "node/host/topics/peer_common.hpp"
#include "node/loop/loop.hpp"
#include "overlay/link/knock_filter.hpp"
#include "overlay/roster/record_pool.hpp"

#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <variant>
#include <vector>

namespace boato {

class KeyService;

// What a peer is made from, all of it checked.
struct HostParts {
  Options options;
  Settings settings;
  Secrets::Owner secrets;
  std::vector<std::byte> attributes;  // encoded
  std::shared_ptr<PeerCommon> common;
  std::string store_folder;  // empty: this peer keeps nothing
  std::string catalog_path;  // empty: this peer remembers nothing
  std::string nodes_path;    // the same
  std::string access_path;   // the same
  bool restarted = false;    // its identity comes from an earlier run
};

// What a peer says of itself, as it travels. Errors: too_large, bad_name.
[[nodiscard]] Result<void> encode_own(const std::vector<Attribute>& attributes, std::vector<std::byte>& out);

[[nodiscard]] NetworkId network_id(const Crypto& crypto, std::string_view name);

class Host {
 public:
  explicit Host(HostParts parts);
  ~Host();
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  // --- any thread
  // Binds the addresses and starts the thread. Errors: unreachable.
  Result<void> start();
  Result<void> ready(Duration within);
  // Closes the peer within `within`, waits for the loop thread and joins it.
  CloseReport close(Duration within);

  // --- loop thread (by PeerCommon::inbox)
  [[nodiscard]] Time now() const { return now_; }
  [[nodiscard]] PeerCore& core() { return *core_; }
  [[nodiscard]] PendingCalls& calls() { return calls_; }
  [[nodiscard]] LocalTopics& topics() { return *topics_; }
  [[nodiscard]] LocalQueues& queues() { return *queues_; }
  [[nodiscard]] HostInspector& inspector() { return *inspector_; }
  [[nodiscard]] NodeReporter& reporter() { return *reporter_; }
  [[nodiscard]] ReportExchange& reports() { return *reports_; }
  [[nodiscard]] LocalRequests& requests() { return *requests_; }
  [[nodiscard]] KeyService& keys() { return *keys_; }
  [[nodiscard]] const NetworkMonitor& monitor() const { return *monitor_; }
  [[nodiscard]] AccessKeeper& access() { return *access_; }
  [[nodiscard]] HostLog& log() { return *log_; }
  [[nodiscard]] const Settings& settings() const { return parts_.settings; }
  [[nodiscard]] std::vector<Metric> metrics();
  Result<bool> reload_network_keys();
  [[nodiscard]] const DeviceWatch& device() const { return *device_; }
  // The store fills the result later. Null: no event follows.
  [[nodiscard]] std::shared_ptr<std::optional<HostStore::Read>> read_outbox(TopicTag topic,
                                                                            const EventId& after);
  void start_address_check();
  Result<void> set_attribute(const Attribute& attribute);
  // Whether the data folder has the core's state of this revision, or cannot be written.
  [[nodiscard]] bool has_tried_to_store(std::uint64_t revision) const {
    return !catalog_ || catalog_->has_tried(revision);
  }
  [[nodiscard]] std::optional<Error> catalog_failure() const {
    return catalog_ ? catalog_->failure() : std::nullopt;
  }
  [[nodiscard]] StoreStatus store_status() const;
  [[nodiscard]] bool restarted() const { return parts_.restarted; }
  Result<void, Errc> remove_topic(std::string_view name);  // its handles are closed when this returns

 private:
  struct Effects;
  enum class Phase : std::uint8_t { running, handing_over, draining, announcing, leaving, closing, ended };

  void run();
  Result<void> open_store();
  Result<bool> open_catalog();  // true: it names former neighbours
  void on_read(const HostStore::Read& read);
  void store_state();
  void print_keys();
  void note_drop(const Drop& drop);
  Result<void> open_network(bool remembers_peers);
  void start_discovery();
  void advertise(const wire::AddressList& addresses);
  void follow_wall_clock();
  void turn();       // the end of what a callback began
  void carry_out();  // effects, until there are none
  void route_direct();
  [[nodiscard]] TightLimits tight_limits() const;
  [[nodiscard]] bool lacks_room(TopicTag topic) const;
  void arm();
  void tick();
  void note_joined();
  void step_close();  // host_close.cpp
  void begin_close(Duration within);
  void hand_over_for_close();
  void begin_draining();
  void enter(Phase phase);
  void end();

  HostParts parts_;
  std::shared_ptr<PeerCommon> common_;
  std::unique_ptr<Loop> loop_;
  Loop::Handle timer_, tick_timer_;
  PendingCalls calls_;

  std::vector<Address> addresses_;  // where we can be dialled
  std::string key_prints_;
  Self self_;
  std::unique_ptr<HostStore> store_;  // null: this peer is no replica
  std::optional<StoreRefill> refill_;
  std::optional<HealingWatch> healing_;
  std::optional<DeviceWatch> device_;
  // The reads that read_outbox() has started. A replaced store leaves some without an answer.
  std::vector<std::pair<ReadWish, std::shared_ptr<std::optional<HostStore::Read>>>> exports_;
  std::unique_ptr<CatalogKeeper> catalog_;  // null without a data folder
  std::unique_ptr<RecordPool> records_;
  std::unique_ptr<KnockFilter> knocks_;
  std::unique_ptr<PeerCore> core_;
  std::unique_ptr<HostLog> log_;
  std::unique_ptr<AccessKeeper> access_;
  std::unique_ptr<StateLog> state_log_;
  std::unique_ptr<NodeLog> node_log_;
  std::unique_ptr<Network> network_;
  std::unique_ptr<LocalTopics> topics_;
  std::unique_ptr<LocalQueues> queues_;
  std::unique_ptr<HostInspector> inspector_;
  std::unique_ptr<NodeReporter> reporter_;
  std::unique_ptr<ReportExchange> reports_;
  std::unique_ptr<LocalRequests> requests_;
  std::unique_ptr<KeyService> keys_;
  std::unique_ptr<SeedList> seeds_;
  std::unique_ptr<OwnAddresses> own_addresses_;
  std::unique_ptr<Discovery> discovery_;  // null unless network.discover is set
  std::unique_ptr<NetworkMonitor> monitor_;
  Time now_{}, armed_ = never;
  Time discovering_until_{};  // a peer without seeds waits so long for a neighbour before it is ready
  std::size_t links_seen_ =
      0;                // the revision of links and nodes that PeerCommon::has_older_replicas reflects
  bool again_ = false;  // more to do without waiting for a socket
  HostInspector::CoreCounters counts_{};
  DropTable drops_;
  DescriptorWatch descriptors_;
  std::vector<std::variant<Delivery, GapNotice, TopicNotice>> deliveries_;  // of this turn, in order

  Phase phase_ = Phase::running;
  Time operations_by_ = never;  // then a closing peer no longer waits for queue operations
  Time close_by_ = never, phase_by_ = never;
  Time hand_over_at_ = never;       // the next look at the handover of a closing peer
  std::uint64_t stored_state_ = 0;  // the last revision that the core was told is on disk
  CloseReport report_;

  std::mutex mutex_;
  std::condition_variable changed_;
  bool joined_ = false, ended_ = false;  // guarded by mutex_
  std::string causes_;                   // guarded by mutex_: why dials fail
  std::mutex closing_;                   // one close at a time
};

}  // namespace boato
