// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/programs/key_client.hpp"

#include "node/engine/api/key_value.hpp"

namespace boato::sim {

void KeyOracle::note(const std::string& name, std::uint64_t revision, std::uint64_t value) {
  Key& key = keys_[name];
  key.newest = std::max(key.newest, revision);
  if (key.values.try_emplace(revision, value).first->second != value)
    stage_.violation("swap", "revision " + std::to_string(revision) + " of " + name + " has two values");
  if (value > writes_.size() || (value > 0 && writes_[value - 1].key != name))
    return stage_.violation("value",
                            name + " has the value " + std::to_string(value) + ", which nobody wrote");
  if (value > 0) note_effect(writes_[value - 1], revision);
  for (const auto& [expected, written] : key.successors)
    if (key.values.upper_bound(expected)->first < written)
      stage_.violation("swap", "revision " + std::to_string(written) + " of " + name +
                                   " has overwritten a later one than the expected " +
                                   std::to_string(expected));
}

// A write with an unknown outcome is judged too, once a read has shown it.
void KeyOracle::note_effect(Write& write, std::uint64_t revision) {
  if (write.revision == revision) return;
  const std::string what = "the write of revision " + std::to_string(revision) + " of " + write.key;
  if (std::exchange(write.revision, revision) != 0) return stage_.violation("value", what + " is a repeat");
  if (write.is_refused) stage_.violation("refused", what + " was refused");
  if (revision <= write.least)
    stage_.violation("stale", what + " began after revision " + std::to_string(write.least));
  if (write.expected && !keys_[write.key].successors.emplace(*write.expected, revision).second)
    stage_.violation("swap",
                     "two writes of " + write.key + " follow revision " + std::to_string(*write.expected));
}

void KeyOracle::on_read(const std::string& key, std::uint64_t least, std::uint64_t revision,
                        std::uint64_t value) {
  stage_.count("key_reads");
  if (revision < least)
    stage_.violation("stale", "a read of " + key + " gives revision " + std::to_string(revision) + " after " +
                                  std::to_string(least));
  note(key, revision, value);
}

std::uint64_t KeyOracle::begin_write(const std::string& key, std::optional<std::uint64_t> expected) {
  writes_.push_back({key, expected, newest(key)});
  return writes_.size();
}

void KeyOracle::end_write(std::uint64_t value, const Result<std::uint64_t>& revision) {
  Write& write = writes_[value - 1];
  if (revision) {
    stage_.count(write.expected ? "key_swaps" : "key_puts");
    return note(write.key, *revision, value);
  }
  if (revision.error().code == Errc::timeout) return stage_.count("key_writes_unknown");
  stage_.count("key_writes_refused");
  write.is_refused = true;
  if (write.revision != 0)
    stage_.violation("refused", "the write of revision " + std::to_string(write.revision) + " of " +
                                    write.key + " is refused: " + revision.error().detail);
  // Every later read must then show a revision above the expected one.
  if (revision.error().code == Errc::expect_failed)
    keys_[write.key].newest = std::max(newest(write.key), write.expected.value_or(0) + 1);
}

Async<> KeyClient::run() {
  const auto open = [this] { return open_keys_call(peer_, "settings", true, patience); };
  const Topic topic = co_await insist<Topic>("open the keys", open);
  while (stage_.is_working()) {
    const bool must_work = stage_.is_calm();
    const std::string key = "key" + std::to_string(rng_.below(2));
    const auto done = co_await read_and_write(topic, key);
    if (!done && must_work)
      stage_.violation("resume", who() + " cannot use " + key + ": " + done.error().detail);
    co_await rest();
  }
}

ApiCall<void> KeyClient::read_and_write(const Topic& topic, const std::string& key) {
  const std::uint64_t least = oracle_.newest(key);
  const auto found = co_await get_key_call(topic, key, patience);
  if (!found && found.error().code != Errc::no_such) co_return found.error();
  const std::uint64_t revision = found ? found->number() : 0;
  stage_.log(process_, "reads revision " + std::to_string(revision) + " of " + key);
  oracle_.on_read(key, least, revision, found ? number_in(found->text()) : 0);
  if (rng_.chance(0.5)) co_return {};
  const auto expected = rng_.chance(0.7) ? std::optional{revision} : std::nullopt;
  const std::uint64_t value = oracle_.begin_write(key, expected);
  const std::string text = std::to_string(value);
  const PublishOptions options{.key = key};
  const auto written = co_await write_key_call(topic, bytes(text), options, expected, patience);
  oracle_.end_write(value, written);
  if (!written && written.error().code != Errc::expect_failed) co_return written.error();
  co_return {};
}

}  // namespace boato::sim
