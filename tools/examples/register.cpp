// SPDX-License-Identifier: Apache-2.0
// A register X with a replica in every process: each may write it, and all agree on what it is.
//   example-register                          the first one; prints the address for the others
//   example-register 127.0.0.1:40123          another replica, which has all that was written before
//   example-register [ADDRESS] --checkpoints  keeps X in its topic, so that a replica may come at any time
//   example-register [ADDRESS] --order fifo   without one order for all, to see replicas that differ for good
// Lines on stdin:  write VALUE  -> "X = VALUE at version N", once this replica has executed it
//                  read [N]     -> the same; waits until this replica has version N, as another one may have
//                  told
// With order fifo versions only count what this replica has seen: they mean nothing to others.
#include <boato/boato.hpp>

#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <mutex>
#include <sstream>
#include <string>

namespace {

constexpr std::chrono::seconds patience{30};

int give_up(const boato::Error& error) {
  std::fprintf(stderr, "register: %s\n", error.detail.c_str());
  return 1;
}

struct Register {
  struct Seen {
    std::string x;
    std::uint64_t version = 0;
  };
  virtual ~Register() = default;
  virtual boato::Result<Seen> write(const std::string& value) = 0;
  virtual boato::Result<Seen> read(std::uint64_t at_least) = 0;
};

// As it should be: a state machine, whose operations are the values.
class Replicated : public Register {
 public:
  Replicated(boato::Peer& peer, bool checkpoints)
      : machine_{boato::Machine::start(peer, "register/x", options(checkpoints), patience)} {}
  [[nodiscard]] const boato::Result<boato::Machine>& started() const { return machine_; }

  boato::Result<Seen> write(const std::string& value) override {
    const auto done = machine_->submit(boato::bytes(value), patience);
    if (!done) return done.error();
    return read(done->version);
  }
  boato::Result<Seen> read(std::uint64_t at_least) override {
    Seen seen;
    const auto version = machine_->read(
        at_least, [&] { seen.x = x_; }, patience);
    if (!version) return version.error();
    seen.version = *version;
    return seen;
  }

 private:
  boato::Machine::Options options(bool checkpoints) {
    boato::Machine::Options made;
    made.apply = [this](const boato::Event& operation) {
      x_ = operation.text();
      return std::string{};
    };
    made.snapshot = [this] { return x_; };
    made.restore = [this](std::string_view state) { x_ = state; };
    // Without checkpoints, a new replica needs every write, and the topic keeps them for ten minutes.
    if (checkpoints) made.contract.hold = boato::Hold::checkpoint;
    return made;
  }

  std::string x_ = "0";
  boato::Result<boato::Machine> machine_;
};

// What goes wrong without: each replica executes the writes as they come.
class Loose : public Register {
 public:
  explicit Loose(boato::Peer& peer)
      : topic_{peer.topic("register/x", boato::Contract{.order = boato::Order::fifo}, patience)},
        subscription_{peer.subscribe("register/x", {}, [this](const boato::Item& item) { on_item(item); })} {}
  [[nodiscard]] const boato::Result<boato::Topic>& started() const { return topic_; }

  boato::Result<Seen> write(const std::string& value) override {
    std::unique_lock lock{mutex_};
    const auto sent = topic_->publish(boato::bytes(value));
    if (!sent) return sent.error();
    awaited_ = sent->id();
    return when(lock, [&] { return awaited_ == boato::EventId{}; });
  }
  boato::Result<Seen> read(std::uint64_t at_least) override {
    std::unique_lock lock{mutex_};
    return when(lock, [&] { return seen_.version >= at_least; });
  }

 private:
  template <class F>
  boato::Result<Seen> when(std::unique_lock<std::mutex>& lock, F&& there) {
    if (changed_.wait_for(lock, patience, there)) return seen_;
    return boato::Error{boato::Errc::timeout, "it has not come"};
  }
  void on_item(const boato::Item& item) {
    const auto* event = std::get_if<boato::Event>(&item);
    if (event == nullptr) return;
    std::lock_guard lock{mutex_};
    seen_ = {std::string{event->text()}, seen_.version + 1};
    if (event->id() == awaited_) awaited_ = {};
    changed_.notify_all();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  Seen seen_{"0"};
  boato::EventId awaited_{};
  boato::Result<boato::Topic> topic_;
  boato::Result<boato::Subscription> subscription_;
};

}  // namespace

int main(int argc, char** argv) {
  boato::Options options;
  bool total = true, checkpoints = false;
  for (int i = 1; i < argc; ++i) {
    const std::string word = argv[i], order = word == "--order" && i + 1 < argc ? argv[++i] : "";
    if (word == "--checkpoints") {
      checkpoints = true;
      continue;
    }
    if (word.starts_with("-") && order != "total" && order != "fifo")
      return std::fputs("usage: example-register [ADDRESS] [--order total|fifo] [--checkpoints]\n", stderr),
             2;
    if (order.empty()) options.join = {word};
    total = order.empty() ? total : order == "total";
  }
  auto peer = boato::Peer::start(options);
  if (!peer) return give_up(peer.error());
  if (auto ready = peer->ready(patience); !ready) return give_up(ready.error());
  std::unique_ptr<Register> x;
  if (total) {
    auto replicated = std::make_unique<Replicated>(*peer, checkpoints);
    if (!replicated->started()) return give_up(replicated->started().error());
    x = std::move(replicated);
  } else {
    auto loose = std::make_unique<Loose>(*peer);
    if (!loose->started()) return give_up(loose->started().error());
    x = std::move(loose);
  }
  std::printf("replica at %s\n", peer->addresses().front().c_str());
  std::fflush(stdout);
  for (std::string line; std::getline(std::cin, line);) {
    std::istringstream words{line};
    std::string verb, value;
    words >> verb >> value;
    const auto seen = verb == "write" ? x->write(value) : x->read(std::strtoull(value.c_str(), nullptr, 10));
    if (!seen) return std::fprintf(stderr, "register: %s\n", seen.error().detail.c_str()), 6;
    std::printf("X = %s at version %llu\n", seen->x.c_str(), static_cast<unsigned long long>(seen->version));
    std::fflush(stdout);
  }
  x.reset();
  return peer->close()->unsent == 0 ? 0 : 8;
}
