// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/clock.hpp"
#include "node/host/inspect/change_journal.hpp"
#include "node/host/topology/timeline_merge.hpp"
#include "node/util/join_texts.hpp"
#include "tests/host/lab.hpp"

namespace boato {
namespace {

using report::ChangeArea;

PeerId peer_called(char letter) {
  PeerId id;
  id.raw[0] = static_cast<std::uint8_t>(letter);
  return id;
}

// Each letter of the subject stands for a peer.
ObservedChange seen_by(const std::string& observer, std::uint64_t second, ChangeArea area,
                       const std::string& kind, const std::string& subject) {
  report::Change change{(1000 + second) * 1'000'000, area, kind, kind + subject, subject};
  for (const char letter : subject) change.peers.push_back(peer_called(letter));
  return {change, observer};
}

std::vector<std::string> merged_rows(std::vector<ObservedChange> changes) {
  std::vector<std::string> rows;
  for (const TimelineEntry& entry : merge_changes(std::move(changes)))
    rows.push_back(entry.kind + ' ' + join_texts(entry.subjects, ",") + " by " +
                   join_texts(entry.observers, ","));
  return rows;
}

TEST(Timeline, MergesObserversButKeepsARepeatedChange) {
  EXPECT_THAT(
      merged_rows(
          {seen_by("b", 3, ChangeArea::nodes, "down", "x"), seen_by("a", 0, ChangeArea::nodes, "down", "x"),
           seen_by("a", 1, ChangeArea::nodes, "down", "y"), seen_by("a", 2, ChangeArea::nodes, "up", "y"),
           seen_by("a", 4, ChangeArea::nodes, "down", "y")}),
      testing::ElementsAre("down x,y by a,b", "up y by a", "down y by a"));
}

TEST(Timeline, KeepsTheSidesOfAPartitionApart) {
  EXPECT_THAT(
      merged_rows(
          {seen_by("a", 0, ChangeArea::nodes, "down", "c"), seen_by("c", 1, ChangeArea::nodes, "down", "a"),
           seen_by("c", 1, ChangeArea::nodes, "down", "b"), seen_by("b", 2, ChangeArea::nodes, "down", "c")}),
      testing::ElementsAre("down c by a,b", "down a,b by c"));
}

TEST(Timeline, AJoinThatIsLearnedLateCountsOnce) {
  EXPECT_THAT(merged_rows({seen_by("x", 0, ChangeArea::nodes, "joined", "x"),
                           seen_by("a", 900, ChangeArea::nodes, "joined", "x")}),
              testing::ElementsAre("joined x by a,x"));
}

TEST(Timeline, ALostNodeExplainsOnlyItsOwnLinks) {
  EXPECT_THAT(merged_rows({seen_by("a", 0, ChangeArea::links, "link_lost", "ax"),
                           seen_by("a", 0, ChangeArea::links, "link_lost", "ab"),
                           seen_by("a", 20, ChangeArea::nodes, "down", "x")}),
              testing::ElementsAre("link_lost ab by a", "down x by a"));
}

TEST(Timeline, AStormOfLeavesIsBoundedAndEvictsNoNode) {
  const TempFolder folder;
  const std::string path = folder / "timeline";
  const SystemClock clock;
  HostLog log{{}, clock, nullptr};
  const auto fill = [&](std::size_t leaves) {
    ChangeJournal journal{log, path};
    for (std::size_t i = 0; i < leaves; ++i)
      journal.add(seen_by("a", 1, ChangeArea::leaves, "attached", "l").change);
  };
  ChangeJournal{log, path}.add(seen_by("a", 0, ChangeArea::nodes, "down", "x").change);
  fill(9000);
  const auto size = std::filesystem::file_size(path);
  for (int restart = 0; restart < 4; ++restart) fill(9000);
  EXPECT_LE(std::filesystem::file_size(path), 2 * size);
  const report::Changes changes = ChangeJournal{log, path}.answer(UINT64_MAX, {}, {UINT64_MAX, true});
  EXPECT_TRUE(changes.is_truncated);
  EXPECT_EQ(changes.all.size(), ChangeJournal::area_entries_max + 2);
  EXPECT_EQ(changes.all.front().kind, "down");
}

}  // namespace
}  // namespace boato
