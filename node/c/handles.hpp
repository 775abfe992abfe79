// SPDX-License-Identifier: Apache-2.0
// The handles of the C API, and how its functions report errors.
#pragma once

#include <boato/boato.h>
#include <boato/peer.hpp>

#include "node/c/consumers.hpp"
#include "node/c/control.hpp"
#include "node/c/item_inbox.hpp"
#include "node/c/items.hpp"

#include <atomic>
#include <exception>
#include <memory>
#include <string>

// NOLINTBEGIN(readability-identifier-naming): the C header names them
struct boato_peer {
  boato_peer(boato::Peer started, boato::HubOwner owner)
      : peer{std::move(started)}, control{peer, std::move(owner)} {}

  boato::Result<boato::CloseReport> close(boato::Duration within) {
    *closed = true;
    consumers->release_messages();
    return peer.close(within);
  }

  boato::Peer peer;
  boato::c::Control control;
  std::string id = boato::to_text(peer.id());
  std::string address = peer.addresses().empty() ? "" : peer.addresses().front();
  std::shared_ptr<std::atomic<bool>> closed = std::make_shared<std::atomic<bool>>(false);
  std::shared_ptr<boato::c::Consumers> consumers = std::make_shared<boato::c::Consumers>();
};
struct boato_topic {
  boato::Topic topic;
};
struct boato_queue {
  boato::Queue queue;
  std::shared_ptr<boato::c::Consumers> consumers;  // of its peer
};
struct boato_group {
  boato::Group group;
};
struct boato_publication {
  boato::Publication publication;
  std::vector<boato::Publication> many{};  // of boato_try_publish_many
};
struct boato_subscription {
  boato::Subscription subscription;
  std::shared_ptr<boato::c::ItemInbox> inbox{};      // of a responder or a consumer
  std::shared_ptr<std::atomic<bool>> peer_closed{};  // of a responder
  std::mutex mutex{};
  std::vector<boato::Item> ahead{};  // polled, but not handed out yet; guarded by mutex
};
// NOLINTEND(readability-identifier-naming)

namespace boato::c {

// What boato_error_detail() returns.
inline thread_local std::string last_detail;

inline int fail(const Error& error) {
  last_detail = error.detail.empty() ? to_string(error.code) : error.detail;
  return static_cast<int>(error.code);
}

inline int code_of(const Result<void>& result) { return result ? 0 : fail(result.error()); }

inline std::string_view or_empty(const char* text) { return text == nullptr ? "" : text; }

// `out` may be null.
template <class Handle, class Value, class Out>
int hand_out(Result<Value> result, Out** out) {
  if (!result) return fail(result.error());
  if (out != nullptr) *out = new Handle{std::move(*result)};
  return 0;
}

inline Result<boato_queue> queue_handle(Result<Queue> opened, std::shared_ptr<Consumers> consumers) {
  if (!opened) return opened.error();
  return boato_queue{std::move(*opened), std::move(consumers)};
}

// Runs the body of a C function. An exception, such as that of a failed allocation, becomes an error code.
template <class Body>
int guarded(const Body& body) noexcept {
  try {
    try {
      return body();
    } catch (const std::exception& error) {
      last_detail = error.what();
    }
  } catch (...) {
    last_detail.clear();
  }
  return BOATO_INTERNAL;
}

template <class Act>
int on_lease(boato_item* item, const Act& act) {
  return guarded([&] {
    std::optional<Lease>& lease = static_cast<OwnedItem*>(item)->lease;
    return lease ? code_of(act(*lease)) : fail({Errc::not_allowed, "the item is not a message of a queue"});
  });
}

}  // namespace boato::c
