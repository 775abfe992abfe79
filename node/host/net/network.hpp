// SPDX-License-Identifier: Apache-2.0
// All connections of one peer, between the sockets and the core: accepts and dials, feeds the core with links
// and frames, and carries out what it answers (send, close, dial). Knows what strangers may cost; knows
// nothing of topics. Loop thread only.
#pragma once

#include "node/engine/delivery/log.hpp"
#include "node/host/config/settings.hpp"
#include "node/host/net/acceptor.hpp"
#include "node/host/net/connection.hpp"
#include "node/host/net/link_renewal.hpp"
#include "node/host/net/path_tests.hpp"
#include "node/host/net/peer_record.hpp"
#include "node/host/net/url_routes.hpp"
#include "node/host/net/web_layers.hpp"
#include "overlay/core/links/address_checks.hpp"
#include "overlay/peer_core.hpp"

#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace boato {

class Loop;

struct NetworkCounts {
  std::array<std::uint64_t, flows> bytes_in{}, bytes_out{};
  std::uint64_t wire_in = 0, wire_out = 0;
  std::uint64_t dropped_oldest = 0, refused_lagging = 0;
  std::uint64_t handshakes_refused = 0, strangers_refused = 0, links_refused = 0, reads_paused = 0;
};

// Why the last dial of an address failed.
struct DialFailure {
  std::string cause;
  Time at{};
  unsigned refusals = 0;  // dials in a row that connected, and then failed in the handshake
  bool own = false;       // this peer's own identity answered
  bool timed_out = false;
  Time refused_since{};  // the first of these refusals
};

class Network {
 public:
  struct Parts {
    Loop* loop;
    const Settings* settings;
    PeerCore* core;
    HostLog* log;
    std::function<void()> after_read;  // effects of what was read are due
    std::function<Key32()> entropy;
    std::function<void(const Drop&)> dropped;
  };
  // `setup` must outlive the network.
  Network(const Parts& parts, LinkSetup& setup);
  ~Network();
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  // `endpoint` must outlive the network.
  Result<Address> listen(const Endpoint& endpoint, bool v6_only);
  [[nodiscard]] WebLayers& web() { return web_; }
  [[nodiscard]] const WebLayers& web() const { return web_; }
  [[nodiscard]] UrlRoutes& urls() { return urls_; }
  [[nodiscard]] const UrlRoutes& urls() const { return urls_; }
  // Before the peer record is known nothing may be dialled or accepted (listening is fine).
  void sign_peer_record(const Self& self) { record_.sign(self); }
  // A connection to one of these addresses must authenticate as the given peer.
  void expect(std::vector<std::pair<Address, PeerId>> peers) { expected_ = std::move(peers); }
  // The interfaces through which link-local addresses are dialled.
  void set_zones(std::map<Address, std::string> zones) { zones_ = std::move(zones); }
  void forget_failures(const Address& address) { dial_failures_.erase(address); }
  void on_keys_changed();
  // Ends the connections from an address that this host no longer has.
  void cut_from(Time now, const Address& local);
  // A test connection ends in the middle of its handshake. Until this time that is not reported.
  void expect_checks(Time until) { checked_until_ = until; }

  // --- what the core answers
  void send(Time now, LinkId link, Flow flow, Bytes envelope, EventRef body);
  void close(Time now, LinkId link, CloseReason why);
  void dial(Time now, const DialWish& wish);

  // Connects to the peer for a test. A success is an ordinary link, and the core is not told of a failure.
  void test_dial(Time now, const PeerId& peer, const wire::AddressList& addresses);
  // Opens and closes a WebSocket at each URL seed. The routes have the results once is_testing_urls() is
  // false.
  void test_urls(Time now);
  [[nodiscard]] bool is_testing_urls() const;
  // Sends large frames over the links. path_tests() has the results.
  void test_paths(Time now);

  // --- turns
  // Links that have ended since the last call are told to the core. True if there were any.
  bool report(Time now);
  // Writes what waits, and tells the core how much is left.
  void flush(Time now);
  void tick(Time now);
  // Something is in progress that only frequent ticks can time or measure.
  [[nodiscard]] bool is_restless() const;

  // --- the end
  void stop_accepting() { acceptor_.close(); }
  void close_all(Time now, CloseReason why);
  // Whether a peer that is no guest has ever been linked, however briefly.
  [[nodiscard]] bool has_met_a_node() const { return has_met_a_node_; }
  [[nodiscard]] bool flushed() const;  // nothing waits on any link
  [[nodiscard]] bool empty() const { return connections_.empty(); }

  // --- looking
  [[nodiscard]] Loop& loop() const { return *parts_.loop; }
  [[nodiscard]] std::size_t links() const { return links_up_; }
  [[nodiscard]] std::string name_of(const PeerId& peer) const;
  [[nodiscard]] std::string name_at(LinkId id) const;  // empty without a connection
  // Which network key the handshake has used. Empty without a connection, or if that key is gone.
  [[nodiscard]] std::optional<bool> uses_previous_key(LinkId id) const;
  [[nodiscard]] const Link* link_to(const LinkInfo& direct) const;
  [[nodiscard]] bool is_dialling(const PeerId& peer) const;
  // The links to other than guests that have ended through a fault since the last call.
  [[nodiscard]] std::vector<std::pair<PeerId, CloseReason>> take_failed_links() {
    return std::exchange(failed_links_, {});
  }
  [[nodiscard]] NetworkCounts counts();
  [[nodiscard]] std::size_t queued_bytes(Flow flow) const;
  [[nodiscard]] const std::map<Address, DialFailure>& dial_failures() const { return dial_failures_; }
  [[nodiscard]] const AdmissionGate& gate() const { return gate_; }
  [[nodiscard]] const PathTests& path_tests() const { return path_tests_; }

 private:
  // Connects to the addresses in order, without waiting long for each. Only one of them greets at a time.
  struct Dial {
    DialWish wish;
    std::vector<Address> untried;
    Time next_at{};           // of the next address, if none has answered
    std::size_t open = 0;     // connections
    std::size_t vacant = 0;   // addresses that refused, or at which another peer answered
    std::uint64_t check = 0;  // if not 0, the dial only tests an address for this check
    bool renews = false;      // the core has not asked for it, and is not told of a failure
    bool is_test = false, tests_url = false;
    bool tried_both_keys = false;
    unsigned wrong_peers_left = 0;  // how often an address is tried again after another peer has answered
    // Its failure says something about the address.
    [[nodiscard]] bool is_remembered() const { return check == 0 && wish.punch_port == 0 && !is_test; }
  };
  struct Check {
    AddressChecks::Request request;
    wire::AddressList reached{};
  };
  struct Sink;
  static void on_poll(void* owner, int status, int events);

  Connection* find(LinkId id);
  Connection& add(int fd, const Address& remote);
  AdmissionGate::Ticket admit(Time now, const Address& from);  // 0: refused
  void on_accept(int fd, const Address& from, const Endpoint& listener);
  void on_connected(Time now, Connection& c);
  void greet(Time now, Connection& c);
  void on_readable(Time now, Connection& c);
  void feed_link(Time now, Connection& c, Bytes bytes);
  void feed_channel(Time now, Connection& c, Bytes bytes);
  void on_client_known(Time now, Connection& c);
  void on_up(Time now, Connection& c, const PeerHello& hello);
  void try_next(Time now, std::uint64_t dial);
  bool connect(Time now, std::uint64_t dial, const Address& address);  // false: it failed at once
  void on_attempt_failed(Time now, const Connection& c, bool greeting, CloseReason why,
                         const std::string& cause);
  void note_failure(Time now, const Dial& dial, const Address& address, std::string cause,
                    bool refused = false);
  void note_vacant(Dial& dial, const Address& address) const;
  void finish_check(Time now, Connection& c);
  void answer_checks(Time now);
  void make_link(Time now, Connection& c, Link::Role role, std::optional<PeerId> expected);
  void mark(Connection& c);
  void end(Time now, Connection& c, CloseReason why);  // its last bytes go out first
  void gone(Time now, Connection& c, CloseReason why, const std::string& cause = {});
  void note_down(Time now, Connection& c, CloseReason why);
  void settle_stranger(Time now, Connection& c);
  void refuse_for_load(Time now, Connection& c, const std::string& cause);
  void count(Connection& c);
  void flush_one(Time now, Connection& c);
  void renew(Time now, Connection& c);
  void charge(Time now, Connection& c, std::uint64_t used, std::uint64_t per_s, std::string_view cause);
  void shed_partial_bytes(Time now);

  Parts parts_;
  std::ofstream frame_log_;  // open if `access.frame_log` names a file
  LinkSetup& setup_;
  LinkRenewal renewal_{*parts_.settings, setup_};
  std::set<Address> previous_key_at_;  // these have refused the current network key
  WebLayers web_{*parts_.settings};
  UrlRoutes urls_{*parts_.settings};
  Acceptor acceptor_;
  AdmissionGate gate_;
  PathTests path_tests_;
  std::vector<std::unique_ptr<Connection>> connections_;  // by id
  std::vector<Connection*> dirty_;
  bool has_met_a_node_ = false;
  struct Down {
    LinkId link;
    CloseReason why{};
  };
  std::vector<Down> downs_;
  std::vector<std::pair<PeerId, CloseReason>> failed_links_;
  std::map<std::uint64_t, Dial> dials_;
  std::map<std::uint64_t, Check> checks_;
  std::vector<DialWish> failed_dials_;
  std::vector<std::pair<Address, PeerId>> expected_;
  std::map<Address, std::string> zones_;
  std::map<Address, DialFailure> dial_failures_;
  OwnPeerRecord record_;
  Time checked_until_{};  // other peers are testing this peer's addresses
  Time visit_all_at_{};   // Ticks skip the calm connections until then.
  std::vector<std::byte> in_, out_;
  std::size_t links_up_ = 0, leaf_links_ = 0;
  std::uint32_t last_id_ = 0;
  std::uint64_t last_dial_ = 0;
  bool has_restless_link_ = false;  // at the last tick, or since then
  bool any_gone_ = false, has_met_other_host_ = false;
  NetworkCounts counts_;
};

}  // namespace boato
