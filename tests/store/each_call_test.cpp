// SPDX-License-Identifier: Apache-2.0
// Each file operation of a workload fails in turn. The process then restarts with its page cache, repeats
// what was not acknowledged, and finally loses its power.
#include "node/store/rescue.hpp"
#include "node/store/schema.hpp"
#include "tests/store/lab.hpp"

#include <gmock/gmock.h>

#include <functional>

namespace boato {
namespace {

class CallWorkload {
 public:
  CallWorkload() { lab.options.segments.evacuate_after = {}; }

  // The operator restarts a node whose store has failed.
  void restart() {
    auto opened = lab.open();
    if (!opened && opened.error().code != Errc::conflict) opened = lab.open();
    ASSERT_TRUE(opened) << opened.error().detail;
  }

  template <class... Ops>
  void commit(const Ops&... ops) {
    const auto attempt = [&] {
      return lab.store && lab.log(OpenLog{slot, test_log}, KeepTopic{slot, test_topic, {}}, ops...);
    };
    if (attempt()) return;
    restart();
    ASSERT_TRUE(attempt());
  }

  // Each step has a batch that stays, one that retention removes, a voter's record and a cursor.
  void append(std::uint64_t steps, bool with_large = true) {
    const TopicId brief{{3, 3}};
    for (std::uint64_t i = 0; i < steps; ++i) {
      const Piece piece{1, 1 + 3 * acknowledged.size(), 3};
      AppendBatch kept = lab.append(piece), passing = kept;
      kept.bytes = lab.pool.copy(bytes_of(piece, with_large));
      passing.topic = brief;
      passing.bytes = lab.pool.copy(std::vector<std::byte>(with_large ? 9000 : 900));
      const std::string position = std::to_string(piece.first);
      commit(KeepTopic{slot, brief, {.events = 1}}, kept, passing,
             KeepOrder{slot, true, content(9, piece.first, 1)},
             SaveCursor{slot, {"reader", test_topic, 1, {}, position, 0}});
      acknowledged.push_back(bytes_of(piece, with_large));
    }
  }

  void do_chores() {
    for (int step = 0; step < 3 && lab.store; ++step) lab.store->idle();
  }

  void judge(std::uint64_t seed) {
    lab.disk.heal();
    append(1, false);
    Rng dice{seed};
    lab.disk.cut(dice);
    ASSERT_NO_FATAL_FAILURE(restart());
    expect_everything();
  }

  void expect_everything() {
    LogReader reader = lab.reader();
    const auto slice = reader.arrived(test_path, 0, {.time_max = std::chrono::hours{1}});
    ASSERT_TRUE(slice);
    ASSERT_EQ(slice->batches.size(), acknowledged.size());
    for (std::size_t i = 0; i < acknowledged.size(); ++i) {
      ASSERT_EQ(slice->batches[i].first, Seq{1 + 3 * i});
      ASSERT_TRUE(slice->batches[i].bytes == acknowledged[i]) << i;
    }
    const std::uint64_t last = slice->batches.back().first.raw();
    ASSERT_TRUE(*reader.orders(test_log) == std::vector<std::vector<std::byte>>{content(9, last, 1)});
    ASSERT_EQ(reader.logs()->front().cursors.at(0).position, std::to_string(last));
  }

  Lab lab;
  std::vector<std::vector<std::byte>> acknowledged;

 private:
  static std::vector<std::byte> bytes_of(Piece piece, bool is_large) {
    std::vector<std::byte> bytes = content(piece.stream, piece.first, piece.count);
    bytes.resize(is_large ? 3000 : 100);
    return bytes;
  }
};

using CallStep = std::function<void(CallWorkload&)>;

void fail_each_call(const CallStep& prepare, const CallStep& run) {
  for (std::uint64_t call = 0; !testing::Test::HasFailure(); ++call) {
    SCOPED_TRACE("call " + std::to_string(call));
    CallWorkload work;
    work.restart();
    prepare(work);
    work.lab.disk.fail_call_after(call);
    run(work);
    if (!work.lab.disk.failed()) {
      EXPECT_GT(call, 20U);
      return testing::Test::RecordProperty("calls", static_cast<int>(call));
    }
    work.judge(call);
  }
}

TEST(EachCall, AppendAndRotate) {
  fail_each_call([](CallWorkload&) {},
                 [](CallWorkload& work) {
                   work.append(3);
                   if (work.lab.store) work.lab.store->idle();
                   work.append(2);
                 });
}

TEST(EachCall, Reclaim) {
  fail_each_call([](CallWorkload& work) { work.append(4); },
                 [](CallWorkload& work) {
                   const std::string first = work.lab.segments().front();
                   work.do_chores();
                   EXPECT_TRUE(work.lab.disk.failed() || work.lab.disk.size(first) == 0);
                 });
}

// A deleted log makes the database give its space back.
TEST(EachCall, Compact) {
  const LogSlot other{8};
  const OpenLog open{other, {DomainId{{4, 4}}, 1}};
  fail_each_call(
      [&](CallWorkload& work) {
        for (std::uint64_t i = 1; i <= 20; ++i) {
          AppendBatch batch = work.lab.append({1, i, 1});
          batch.log = other;
          batch.bytes = work.lab.pool.copy(std::vector<std::byte>(2000));
          work.commit(open, KeepTopic{other, test_topic, {}}, batch);
        }
        work.append(2);
        work.do_chores();
      },
      [&](CallWorkload& work) {
        work.commit(open, RaiseFloor{other, test_topic, publisher(1), Incarnation{5}, Seq{10}});
        work.commit(open, DropLog{other});
        work.do_chores();
        if (work.lab.store) work.lab.store->checkpoint();
      });
}

TEST(EachCall, Replay) {
  fail_each_call(
      [](CallWorkload& work) {
        work.lab.store->checkpoint();
        work.append(3);
        work.lab.lose_unsynced_database();
      },
      &CallWorkload::restart);
}

TEST(EachCall, Migrate) {
  fail_each_call(
      [](CallWorkload& work) {
        work.append(3, false);
        work.lab.store.reset();
        ASSERT_TRUE(open_to_write(work.lab.options.folder, work.lab.disk.vfs())
                        .run("DROP TABLE segments; DROP TABLE wal; DROP INDEX log_names; DROP INDEX "
                             "topic_names; DROP INDEX stream_names; UPDATE store SET format = 1"));
        for (const std::string& segment : work.lab.segments()) work.lab.disk.remove(segment);
      },
      &CallWorkload::restart);
}

// The operator repeats a rescue that has failed.
TEST(EachCall, Rescue) {
  fail_each_call(
      [](CallWorkload& work) {
        work.append(2);
        work.lab.store->checkpoint();
        work.append(2);
        work.lab.lose_unsynced_database();
        work.lab.disk.remove(work.lab.file("events.mark"));
      },
      [](CallWorkload& work) {
        RescueReport report;
        for (const char* folder : {"/first", "/second"}) {
          work.lab.options.folder = folder;
          report = {};
          if (work.lab.open() && rescue("/d", work.lab.disk.vfs(), *work.lab.store, report)) break;
        }
        EXPECT_THAT(report.unsaved, testing::IsEmpty());
        work.lab.disk.fail_call_after(UINT64_MAX);
        work.expect_everything();
      });
}

}  // namespace

}  // namespace boato
