// SPDX-License-Identifier: Apache-2.0
// A peer of a build with BOATO_STORE=OFF. The program links neither the store, nor SQLite, nor Zstandard.
#include <boato/peer.hpp>

#include <gmock/gmock.h>

#include <cstdlib>
#include <filesystem>
#include <string>

namespace boato {
namespace {

using testing::HasSubstr;

class NoStore : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(folder_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  [[nodiscard]] Options with_folder(bool stores, bool has_outbox) const {
    Options options;
    options.data_dir = folder_;
    options.set = {{"node.storage", stores ? "true" : "false"},
                   {"outbox.enabled", has_outbox ? "true" : "false"}};
    return options;
  }
  static std::string refusal_of(Options options) {
    const auto peer = Peer::start(std::move(options));
    return !peer && peer.error().code == Errc::bad_config ? peer.error().detail : "";
  }

  std::string folder_ = testing::TempDir() + "boato-no-store-XXXXXX";
};

TEST_F(NoStore, APeerWithAFolderKeepsItsIdentityAndGetsEvents) {
  const PeerId first = Peer::start(with_folder(false, false))->id();
  auto peer = Peer::start(with_folder(false, false));
  ASSERT_TRUE(peer);
  EXPECT_EQ(peer->id(), first);
  auto subscription = peer->subscribe("t");
  ASSERT_TRUE(peer->topic("t")->publish(bytes("hello")));
  for (;;) {
    const auto items = subscription->poll(std::chrono::minutes{1}, 1);
    ASSERT_TRUE(items && !items->empty());
    if (const auto* event = std::get_if<Event>(&items->front())) {
      EXPECT_EQ(event->text(), "hello");
      break;
    }
  }
}

TEST_F(NoStore, ADiskRoleIsRefused) {
  EXPECT_THAT(refusal_of(with_folder(true, false)), HasSubstr("has no store"));
  EXPECT_THAT(refusal_of(with_folder(false, true)), HasSubstr("has no store"));
}

TEST_F(NoStore, TheStoreOfAFullBuildIsNotIgnored) {
  ASSERT_THAT(refusal_of(with_folder(false, false)), "");
  std::filesystem::create_directory(folder_ + "/store");
  EXPECT_THAT(refusal_of(with_folder(false, false)), HasSubstr("is a store"));
}

}  // namespace
}  // namespace boato
