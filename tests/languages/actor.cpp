// SPDX-License-Identifier: Apache-2.0
// The C++ side of run.py, which describes the steps. Its argument is an invitation.
#include <boato/boato.hpp>

#include <cstdlib>
#include <iostream>
#include <thread>

namespace {

using namespace std::chrono_literals;
constexpr auto patience = 60s;

template <class T>
T must(boato::Result<T>&& result) {
  if (!result) {
    std::cerr << result.error().detail << '\n';
    std::_Exit(1);
  }
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

void declare(boato::Peer& peer, const std::string& name, const std::string& kind) {
  boato::Contract contract;
  contract.order = boato::Order::total;
  contract.durability = boato::Durability::disk;
  if (kind == "aged") contract.retain_for = 10min;
  if (kind == "counted") contract.retain_count = 1000;
  must(kind == "split" ? peer.partitioned_topic(name, 3, contract, patience)
                       : peer.topic(name, contract, patience));
}

void consume(boato::Peer& peer, const std::string& name, int count) {
  auto events = must(peer.subscribe(name, {.from = boato::Start::beginning(), .durable = "shared"}));
  while (count > 0)
    for (const boato::Item& item : must(events.poll(patience, 1)))
      if (const auto* event = std::get_if<boato::Event>(&item)) {
        std::cout << event->topic() << ':' << event->text() << ' ';
        --count;
      }
  must(events.commit(patience));
}

void use_topic(boato::Topic topic, const std::string& step, const std::string& word) {
  const boato::BatchEvent event{boato::bytes(word), word};
  if (step == "publish") must(must(topic.publish(event.payload, {.key = word})).wait(patience));
  if (step == "pair")
    std::cout << must(must(topic.publish_all(std::array{event, event})).wait(patience)).number;
  if (step != "read") return;
  for (const boato::Event& stored : must(topic.read(std::stoul(word), 1 << 20, patience)).events)
    std::cout << stored.text() << ' ';
  std::cout << must(topic.bounds({}, patience)).last;
}

void use_queue(boato::Peer& peer, const std::string& step, const std::string& name, const std::string& word) {
  const boato::QueueOptions options{.durability = boato::Durability::disk, .lease = 3s, .bytes_max = 1 << 20};
  boato::Queue queue = must(peer.queue(name, options, patience));
  if (step == "put") return static_cast<void>(must(must(queue.put(boato::bytes(word))).wait(patience)));
  boato::Lease lease = must(queue.get(patience));
  std::this_thread::sleep_for(std::chrono::seconds{std::stoi(word)});
  must(lease.ack(patience));
  std::cout << lease.event().text() << ' ' << lease.tries();
}

}  // namespace

// NOLINTNEXTLINE(bugprone-exception-escape): an exception fails the test
int main(int argc, char** argv) {
  if (argc != 2) return 2;
  boato::Peer peer = must(boato::Peer::start({.invitation = argv[1]}));
  must(peer.ready(patience));
  for (std::string step, name, word; std::cin >> step >> name >> word; std::cout << '\n' << std::flush) {
    if (step == "declare")
      declare(peer, name, word);
    else if (step == "consume")
      consume(peer, name, std::stoi(word));
    else if (step == "put" || step == "work")
      use_queue(peer, step, name, word);
    else if (step == "ask")
      std::cout << must(peer.request(name, boato::bytes(word),
                                     {.replies = boato::RequestOptions::all, .within = patience}))
                       .size();
    else
      use_topic(must(peer.topic(name, {}, patience)), step, word);
  }
}
