// SPDX-License-Identifier: Apache-2.0
// A stage for the examples of order: three peers in one process, near, middle and far. What near and far send
// each other directly crosses a slow road (half a second); both have the middle at hand. So what the middle
// answers to near reaches far before that to which it is an answer, as it happens between continents.
#pragma once

#include <boato/boato.hpp>

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <initializer_list>
#include <list>
#include <string>
#include <thread>
#include <utility>
#include <vector>

// A port on which every byte arrives late at the port behind it.
class SlowRoad {
 public:
  SlowRoad() {
    sockaddr_in any = loopback(0);
    socklen_t size = sizeof any;
    ::bind(listener_, reinterpret_cast<sockaddr*>(&any), size);
    ::listen(listener_, 8);
    ::getsockname(listener_, reinterpret_cast<sockaddr*>(&any), &size);
    port_ = ntohs(any.sin_port);
  }
  ~SlowRoad() {
    end_ = true;
    if (thread_.joinable()) thread_.join();
    ::close(listener_);
  }
  SlowRoad(const SlowRoad&) = delete;
  SlowRoad& operator=(const SlowRoad&) = delete;

  [[nodiscard]] std::string address() const { return "127.0.0.1:" + std::to_string(port_); }
  void lead_to(const std::string& address) {
    target_ = static_cast<std::uint16_t>(std::atoi(address.substr(address.rfind(':') + 1).c_str()));
    thread_ = std::thread{[this] { run(); }};
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds delay{500};
  struct Way {
    int from, to;
    std::deque<std::pair<Clock::time_point, std::string>> under_way{};
    bool open = true;
  };
  static sockaddr_in loopback(std::uint16_t port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return address;
  }
  void run() {
    std::list<Way> ways;
    while (!end_) {
      std::vector<pollfd> wait{{listener_, POLLIN, 0}};
      for (const Way& way : ways) wait.push_back({way.from, static_cast<short>(way.open ? POLLIN : 0), 0});
      ::poll(wait.data(), wait.size(), 5);
      std::size_t i = 1;
      for (Way& way : ways) carry(way, wait[i++].revents != 0);
      if (wait[0].revents == 0) continue;
      const int in = ::accept(listener_, nullptr, nullptr), out = ::socket(AF_INET, SOCK_STREAM, 0);
      const sockaddr_in target = loopback(target_);
      ::connect(out, reinterpret_cast<const sockaddr*>(&target), sizeof target);
      ways.push_back({in, out});
      ways.push_back({out, in});
    }
    for (const Way& way : ways) ::close(way.from);
  }
  static void carry(Way& way, bool readable) {
    std::string some(65536, '\0');
    if (readable && way.open) {
      const ssize_t got = ::read(way.from, some.data(), some.size());
      way.open = got > 0;
      some.resize(way.open ? static_cast<std::size_t>(got) : 0);
      way.under_way.emplace_back(Clock::now() + delay, std::move(some));
    }
    for (; !way.under_way.empty() && way.under_way.front().first <= Clock::now(); way.under_way.pop_front()) {
      const std::string& bytes = way.under_way.front().second;
      if (bytes.empty()) ::shutdown(way.to, SHUT_WR);
      for (std::size_t sent = 0; sent < bytes.size();) {
        const ssize_t n = ::send(way.to, bytes.data() + sent, bytes.size() - sent, MSG_NOSIGNAL);
        if (n <= 0) return;
        sent += static_cast<std::size_t>(n);
      }
    }
  }

  int listener_ = ::socket(AF_INET, SOCK_STREAM, 0);
  std::uint16_t port_ = 0, target_ = 0;
  std::atomic<bool> end_{false};
  std::thread thread_;
};

class Triangle {
 public:
  static constexpr std::chrono::seconds patience{60};

  Triangle()
      : middle{start("middle", {}, "")},
        near{start("near", middle.addresses(), road_to_near_.address())},
        far{start("far", middle.addresses(), road_to_far_.address())} {
    road_to_near_.lead_to(near.addresses().front());
    road_to_far_.lead_to(far.addresses().front());
    while (!linked(near, far)) std::this_thread::sleep_for(std::chrono::milliseconds{20});
  }

  // The topic at this peer, once the other two have subscribed.
  static boato::Topic topic(boato::Peer& peer, const char* name, const boato::Contract& contract) {
    auto topic = must(peer.topic(name, contract, patience));
    must(topic.wait_members(2, patience));
    return topic;
  }
  // Until these miss nothing that is published from here on.
  static void ready(std::initializer_list<boato::Subscription*> subscriptions) {
    for (boato::Subscription* subscription : subscriptions)
      while (next<boato::Status>(*subscription).kind != boato::Status::Kind::ready) {
      }
  }
  // The next event of the subscription, or the next of another kind of item.
  template <class What = boato::Event>
  static What next(boato::Subscription& subscription) {
    for (;;) {
      std::vector<boato::Item> items = must(subscription.poll(patience, 1));
      if (items.empty()) give_up({boato::Errc::timeout, "a subscription has been waiting for a minute"});
      if (auto* what = std::get_if<What>(&items.front())) return std::move(*what);
    }
  }
  template <class T>
  static T must(boato::Result<T> result) {
    if (!result) give_up(result.error());
    return std::move(*result);
  }
  static void must(const boato::Result<void>& result) {
    if (!result) give_up(result.error());
  }

 private:
  SlowRoad road_to_near_, road_to_far_;

 public:
  boato::Peer middle, near, far;

 private:
  [[noreturn]] static void give_up(const boato::Error& error) {
    std::fprintf(stderr, "%s\n", error.detail.c_str());
    std::exit(1);
  }
  static boato::Peer start(const char* name, const std::vector<std::string>& join, const std::string& road) {
    boato::Options options;
    options.name = name;
    options.join = join;
    options.set = {{"network.relay", "false"}};  // a relay would avoid the slow road
    if (!road.empty()) options.set.emplace_back("network.advertise", road);
    auto peer = must(boato::Peer::start(options));
    must(peer.ready(patience));
    return peer;
  }
  static bool linked(const boato::Peer& one, const boato::Peer& other) {
    for (const auto& link : one.topology().links)
      if (link.peer == other.id()) return true;
    return false;
  }
};

// The word on the command line, or the contract's order.
inline boato::Order order_of(int argc, char** argv, boato::Order contract = boato::Order::causal) {
  if (argc <= 1) return contract;
  const std::string word = argv[1];
  if (word == "none") return boato::Order::none;
  if (word == "fifo") return boato::Order::fifo;
  if (word == "causal") return boato::Order::causal;
  std::fprintf(stderr, "usage: %s [none|fifo|causal]\n", argv[0]);
  std::exit(2);
}
