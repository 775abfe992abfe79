// SPDX-License-Identifier: Apache-2.0
// Joins the node at its argument, publishes "from c++" in the topic "out", and prints the first event of
// "in".
#include <boato/boato.hpp>

#include <cstdio>

int main(int argc, char** argv) {
  constexpr std::chrono::seconds patience{30};
  if (argc != 2) return 2;
  auto peer = boato::Peer::start({.join = {argv[1]}});
  if (!peer || !peer->ready(patience)) return 3;
  auto subscription = peer->subscribe("in");
  auto topic = peer->topic("out");
  if (!subscription || !topic || !subscription->poll(patience) || !topic->wait_members(1, patience) ||
      !topic->publish(boato::bytes("from c++")))
    return 4;
  for (auto items = subscription->poll(patience); items && !items->empty();
       items = subscription->poll(patience))
    for (const boato::Item& item : *items)
      if (const auto* event = std::get_if<boato::Event>(&item))
        return std::puts(std::string{event->text()}.c_str()) < 0 ? 1 : 0;
  return 5;
}
