// SPDX-License-Identifier: Apache-2.0
// Operations, snapshots and notes are stored. The files in tests/fuzz/seeds/queue are their fixture, and must
// never change. BOATO_WRITE_FIXTURE=1 adds the file of a new sample.
#include "tests/queue/log.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

namespace boato::queue {
namespace {

using std::chrono::seconds;

Buffer fixture(const std::string& name, Bytes sample) {
  const std::string path = "tests/fuzz/seeds/queue/" + name;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the test has one thread
  if (std::getenv("BOATO_WRITE_FIXTURE") != nullptr && !std::ifstream{path})
    std::ofstream{path, std::ios::binary} << text(sample);
  std::ostringstream content;
  content << std::ifstream{path, std::ios::binary}.rdbuf();
  const std::string stored = content.str();
  return {bytes(stored).begin(), bytes(stored).end()};
}

// Every table of its state has an entry.
TestLog rich_log(const Settings& settings) {
  TestLog log{settings};
  const Buffer event = event_with(bytes("payload"), "text/plain", "k");
  for (const char* key : {"a", "b", "c", "d", "a", ""}) log.put(key);
  log.add(Put{{event}, seconds{1}, seconds{2}, {3, 4}});
  log.add(Put{.message = {event}, .origin = {5, 6, 7, 8}});
  log.want(4);
  const LeaseId first = log.changes.grants.at(0);
  log.settle(Action::extend, first, seconds{9});
  log.settle(Action::nack, first + 1);
  log.add(AckAndPut{first + 2, "next", {event}});
  log.add(Move{log.state.origin(), 6, {event}});
  return log;
}

TEST(QueueFormats, EachOperationKeepsItsBytesAndEveryCutOneIsVoid) {
  const Buffer content = event_with(bytes("payload"), "text/plain", "k");
  const Message message{content, {{}, 1, 2}, "topic", 3};
  const std::vector<std::pair<const char*, Operation>> samples{
      {"put", Put{message, seconds{1}, seconds{2}, {3, 4}, {5, 6, 7, 8}}},
      {"settle", Settle{{{Action::nack, 300, 2, seconds{1}}, {Action::detach, 200}}, Settle::Want{3, 4}}},
      {"ack_and_put", AckAndPut{1, "next", {content}}},
      {"due", Due{1, {{Timeout::Kind::lease, 2, 3}, {Timeout::Kind::once, 4, 5}}}},
      {"gone", Gone{{{}, Incarnation{1}}, 2}},
      {"forwarded", Forwarded{"next", 1, 2}},
      {"move", Move{1, 2, message}},
      {"checkpoint", Checkpoint{1, 2, 3, 4, 5, bytes("part")}},
      {"want_checkpoint", WantCheckpoint{}},
      {"salvage", Salvage{1}},
      {"bound", Bound{1}},
      {"lost", Lost{1, 2, 3}}};
  ASSERT_EQ(samples.size() + 1, std::variant_size_v<Operation>);
  Buffer event;
  for (const auto& [name, operation] : samples) {
    Buffer stored = fixture(name, encode(operation));
    EXPECT_TRUE(stored == encode(operation)) << name;
    EXPECT_TRUE(stored == encode(decode_payload(stored, event))) << name;
    for (std::size_t size = 0; size < stored.size(); ++size)
      EXPECT_EQ(decode_payload(Bytes{stored}.first(size), event).index(), 0U) << name << " cut to " << size;
    stored.emplace_back();
    EXPECT_EQ(decode_payload(stored, event).index(), 0U) << name;
  }
}

TEST(QueueFormats, OperationsBeyondTheLimitsAreVoid) {
  Buffer event;
  for (const Operation& operation :
       std::vector<Operation>{Settle{{}, Settle::Want{0, credit_max + 1}},
                              Settle{{{Action::ack, 1, leases_per_operation_max}, {Action::ack, 1, 1}}},
                              Checkpoint{1, 1, 0, 2, 2, {}}, Salvage{0}, Put{{bytes("no event")}}})
    EXPECT_EQ(decode_payload(encode(operation), event).index(), 0U) << operation.index();
}

TEST(QueueFormats, ASnapshotAndANoteKeepTheirBytes) {
  const Settings settings{seconds{1}, 2, 30, true, "dead", "a/#", "x > 1", PastKind::number, 4};
  const Buffer snapshot = rich_log(settings).state.snapshot();
  Contract contract = contract_of(settings, Durability::disk, 3);

  const Buffer stored = fixture("snapshot", snapshot);
  const Buffer note = fixture("note", bytes(contract.note));

  EXPECT_TRUE(stored == snapshot);
  const std::optional<State> restored = State::restore(settings, stored);
  EXPECT_TRUE(restored && restored->snapshot() == stored);
  for (std::size_t size = 0; size < stored.size(); ++size)
    EXPECT_FALSE(State::restore(settings, Bytes{stored}.first(size))) << size;
  EXPECT_EQ(text(note), contract.note);
  EXPECT_TRUE(settings_of(contract) == settings);
  contract.note.pop_back();
  EXPECT_FALSE(settings_of(contract));
}

TEST(QueueFormats, ASnapshotAndANoteOfFormat2KeepTheirBytes) {
  const Settings settings{
      .priority = "p", .priority_max = 5, .single_consumer = true, .bytes_max = 100, .drop_oldest = true};
  TestLog log{settings};
  log.put();
  for (const std::int64_t priority : {1, 2}) log.put_with({"p", priority});
  log.add(Settle{{}, Settle::Want{0, 1, true}});
  const Contract contract = contract_of(settings, Durability::disk, 3);

  const Buffer stored = fixture("snapshot_2", log.state.snapshot());

  EXPECT_TRUE(stored == log.state.snapshot());
  const std::optional<State> restored = State::restore(settings, stored);
  EXPECT_TRUE(restored && restored->snapshot() == stored);
  EXPECT_EQ(text(fixture("note_2", bytes(contract.note))), contract.note);
  EXPECT_TRUE(settings_of(contract) == settings);
}

TEST(QueueFormats, AnUpdateMayGrowButNotBeCut) {
  const Buffer content = event_with(bytes("payload"));
  Update update;
  update.outcomes.push_back({Outcome::Kind::duplicate, Seq{1}, 2, 3, {{}, 4, 5}});
  update.grants.push_back({6, 7, 8, {content}});
  Buffer body;
  encode(update, body);

  for (std::size_t size = 0; size < body.size(); ++size)
    EXPECT_FALSE(decode_update(Bytes{body}.first(size))) << size;
  body.emplace_back();
  const Update decoded = decode_update(body).value_or(Update{});

  EXPECT_EQ(decoded.outcomes.at(0).first.seq, 5U);
  EXPECT_EQ(text(decoded.grants.at(0).message.view().payload), "payload");
}

}  // namespace
}  // namespace boato::queue
