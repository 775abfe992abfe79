// SPDX-License-Identifier: Apache-2.0
// The engine's network port on the sockets of JavaScript. A leaf only dials. A socket has its link's number.
#pragma once

#include "node/wasm/leaf/routes.hpp"
#include "overlay/link/link.hpp"

#include <map>

namespace boato::wasm {

class LeafNetwork final : public NetworkPort {
 public:
  LeafNetwork(LeafSetup& setup, Engine& engine, EngineObserver& observer);

  void send(Time now, LinkId link, Flow flow, Bytes envelope, EventRef body) override;
  void dial(Time now, const DialWish& wish) override;
  void close(Time now, LinkId link, CloseReason why) override;
  void flush(Time now) override;
  bool report(Time now) override;
  void stop_accepting() override {}
  [[nodiscard]] bool flushed() const override;
  void close_all(Time now, CloseReason why) override;
  [[nodiscard]] bool has_links() const override { return !connections_.empty(); }

  // What the sockets report.
  void on_opened(Time now, LinkId socket);
  void on_received(Time now, LinkId socket, Bytes data);
  void on_closed(Time now, LinkId socket, const std::string& cause);

  // Checks deadlines and measures transfers. Call it every 100 ms while is_restless().
  void tick(Time now);
  [[nodiscard]] bool is_restless() const;
  // A socket has too much to send, and will not say when that is over.
  [[nodiscard]] bool is_blocked() const { return is_blocked_; }
  [[nodiscard]] const Routes& routes() const { return routes_; }

 private:
  enum class Stage : std::uint8_t { connecting, greeting, up, ending, gone };
  struct Connection {
    LinkId id;
    DialWish wish;
    Address remote;
    std::vector<Address> untried;
    Time give_up = never;
    Stage stage = Stage::connecting;
    std::unique_ptr<Link> link{};
    PeerId peer{};
    LinkBacklog backlog_told{};
    bool has_refused = false;
    std::uint64_t unjudged_ticket = 0;  // the number of the one in its handshake, until a frame arrives

    [[nodiscard]] bool is_idle() const { return !link->wants_to_send() && link->queued_bytes() == 0; }
  };
  struct Sink;

  [[nodiscard]] Connection* find(LinkId id);
  void try_next(Time now, const DialWish& wish, std::vector<Address> untried);
  void on_up(Time now, Connection& c, const PeerHello& hello);
  void write(Time now, Connection& c);
  void report_judgement(Connection& c, CloseReason why) const;
  void note_down(Time now, Connection& c, CloseReason why);
  // Tells the peer why, and then closes.
  void end(Time now, Connection& c, CloseReason why);
  void drop(Time now, Connection& c, CloseReason why, const std::string& cause = {});

  LeafSetup& setup_;
  Engine& engine_;
  EngineObserver& observer_;
  Routes routes_;
  std::vector<std::byte> record_, out_;
  std::map<LinkId, Connection> connections_;
  std::vector<std::pair<LinkId, CloseReason>> downs_;
  std::vector<DialWish> failed_dials_;
  std::uint32_t last_id_ = 0;
  bool is_blocked_ = false, is_closed_ = false;
};

}  // namespace boato::wasm
