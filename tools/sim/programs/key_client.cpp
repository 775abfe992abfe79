// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/programs/key_client.hpp"

#include "node/engine/api/key_value.hpp"

namespace boato::sim {

void KeyOracle::note(const std::string& name, std::uint64_t revision, std::uint64_t value) {
  Key& key = keys_[name];
  key.newest = std::max(key.newest, revision);
  if (key.values.try_emplace(revision, value).first->second != value)
    stage_.violation("swap", "revision " + std::to_string(revision) + " of " + name + " has two values");
  for (const auto& [expected, written] : key.successors)
    if (key.values.upper_bound(expected)->first < written)
      stage_.violation("swap", "revision " + std::to_string(written) + " of " + name +
                                   " has overwritten a later one than the expected " +
                                   std::to_string(expected));
}

void KeyOracle::on_read(const std::string& key, std::uint64_t least, std::uint64_t revision,
                        std::uint64_t value) {
  stage_.count("key_reads");
  if (revision < least)
    stage_.violation("stale", "a read of " + key + " gives revision " + std::to_string(revision) + " after " +
                                  std::to_string(least));
  note(key, revision, value);
}

void KeyOracle::on_swapped(const std::string& key, std::uint64_t expected, std::uint64_t revision,
                           std::uint64_t value) {
  stage_.count("key_swaps");
  if (revision <= expected || !keys_[key].successors.emplace(expected, revision).second)
    return stage_.violation("swap", "two writes of " + key + " follow revision " + std::to_string(expected));
  note(key, revision, value);
}

Async<> KeyClient::run() {
  const auto open = [this] { return open_keys_call(peer_, "settings", true, patience); };
  const Topic topic = co_await insist<Topic>("open the keys", open);
  while (stage_.is_working()) {
    const bool must_work = stage_.is_calm();
    const std::string key = "key" + std::to_string(rng_.below(2));
    const auto done = co_await read_and_swap(topic, key);
    if (!done && must_work)
      stage_.violation("resume", who() + " cannot use " + key + ": " + done.error().detail);
    co_await rest();
  }
}

ApiCall<void> KeyClient::read_and_swap(const Topic& topic, const std::string& key) {
  const std::uint64_t least = oracle_.newest(key);
  const auto found = co_await get_key_call(topic, key, patience);
  if (!found && found.error().code != Errc::no_such) co_return found.error();
  const std::uint64_t revision = found ? found->number() : 0;
  stage_.log(process_, "reads revision " + std::to_string(revision) + " of " + key);
  oracle_.on_read(key, least, revision, found ? number_in(found->text()) : 0);
  if (rng_.chance(0.5)) co_return {};
  const std::uint64_t value = oracle_.next_value();
  const std::string text = std::to_string(value);
  const PublishOptions options{.key = key};
  const auto written = co_await write_key_call(topic, bytes(text), options, revision, patience);
  if (!written && written.error().code != Errc::expect_failed) co_return written.error();
  if (written) oracle_.on_swapped(key, revision, *written, value);
  co_return {};
}

}  // namespace boato::sim
