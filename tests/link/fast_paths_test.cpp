// SPDX-License-Identifier: Apache-2.0
// AES-GCM as the record cipher, judged by libsodium.
#include "tests/link/lab.hpp"

#include <gtest/gtest.h>
#include <sodium.h>

#include <thread>

namespace boato {
namespace {

TEST(FastCrypto, SetsOpensslUpOnlyForLastingTraffic) {
  if (!fast_crypto().aes) GTEST_SKIP() << "no AES hardware, or no OpenSSL";
  std::thread{[] {
    const lab::Buffer plain = lab::pattern(16000);
    lab::Buffer sealed(plain.size() + seal_tag_bytes);
    for (std::uint64_t record = 0; record < 100; ++record)
      fast_crypto().aes->seal(lab::key(9), record, {}, plain, sealed.data());
    EXPECT_EQ(openssl_records_on_this_thread(), 0U);
    for (std::uint64_t record = 100; record < 1000; ++record)
      fast_crypto().aes->seal(lab::key(9), record, {}, plain, sealed.data());
    EXPECT_GT(openssl_records_on_this_thread(), 400U);
  }}.join();
}

// Sizes from 2,048 bytes on are sealed by OpenSSL.
TEST(AesGcm, SealsAsLibsodiumDoesAndRefusesForgeries) {
  const Crypto* aes = fast_crypto().aes;
  if (!aes) GTEST_SKIP() << "no AES hardware, or no OpenSSL";
  lab::warm_up_openssl();
  const std::array<unsigned char, 12> nonce{0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8};
  constexpr std::uint64_t counter = 0x0102030405060708;
  const auto raw = [](lab::Buffer& buffer) { return reinterpret_cast<unsigned char*>(buffer.data()); };
  for (const std::size_t size : {1U, 16U, 17U, 1000U, 2048U, 8191U, 8192U, 8193U, 16368U}) {
    lab::Buffer plain = lab::pattern(size), ad = lab::pattern(size % 3 + 1), expected(size + 16),
                opened(size);
    crypto_aead_aes256gcm_encrypt(raw(expected), nullptr, raw(plain), size, raw(ad), ad.size(), nullptr,
                                  nonce.data(), lab::key(9).data());
    lab::Buffer sealed = plain;
    sealed.resize(size + 16);
    aes->seal(lab::key(9), counter, ad, Bytes{sealed}.first(size), sealed.data());
    EXPECT_EQ(sealed, expected) << size;
    EXPECT_TRUE(aes->open(lab::key(9), counter, ad, sealed, opened.data()));
    EXPECT_EQ(opened, plain);
    sealed[size / 2] ^= std::byte{1};
    EXPECT_FALSE(aes->open(lab::key(9), counter, ad, sealed, opened.data()));
    EXPECT_EQ(opened, lab::Buffer(size));
  }
}

// Sends frames both ways, across a rekey. Returns the dialler's records.
lab::Buffer records_between(const Crypto& first, std::uint64_t first_features,
                            std::uint64_t second_features) {
  lab::Peer a{1, first}, b{2, fast_crypto()};
  a.limits.rekey_every = b.limits.rekey_every = 2;
  LinkSetup from = a.setup(), to = b.setup();
  from.features = first_features;
  to.features = second_features;
  Link dialler{from, Link::Role::initiator, lab::key(50), lab::at(0), std::nullopt};
  Link listener{to, Link::Role::responder, lab::key(51), lab::at(0), std::nullopt};
  lab::Sink at_dialler, at_listener;
  lab::Buffer records;
  const lab::Buffer frame = lab::pattern(70'000);
  for (int round = 0; round < 3; ++round) {
    if (round == 2 && dialler.up()) {
      lab::send(dialler, Flow::reliable, frame, a.slabs);
      lab::send(listener, Flow::reliable, frame, b.slabs);
    }
    records = lab::drain(dialler);
    listener.receive(records, lab::at(0), at_listener);
    dialler.receive(lab::drain(listener), lab::at(0), at_dialler);
  }
  const std::vector<lab::Sink::Frame> expected{{Flow::reliable, frame}};
  EXPECT_TRUE(at_dialler.frames == expected);
  EXPECT_TRUE(at_listener.frames == expected);
  return records;
}

TEST(AesGcm, IsUsedOnlyIfBothEndsOfferIt) {
  if (!fast_crypto().aes) GTEST_SKIP() << "no AES hardware, or no OpenSSL";
  lab::warm_up_openssl();
  const lab::Buffer chacha = records_between(sodium_crypto(), 0, 0);
  EXPECT_TRUE(records_between(sodium_crypto(), 0, feature_aes_gcm) == chacha);
  EXPECT_TRUE(records_between(fast_crypto(), feature_aes_gcm, 0) == chacha);
  EXPECT_FALSE(records_between(fast_crypto(), feature_aes_gcm, feature_aes_gcm) == chacha);
}

}  // namespace
}  // namespace boato
