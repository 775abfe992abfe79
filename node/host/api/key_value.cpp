// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/key_value.hpp"

#include <boato/key_value.hpp>

#include "node/host/api/peer_impl.hpp"

namespace boato {

Result<KeyValue> KeyValue::open(Peer& peer, std::string_view topic, bool create, Duration within) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  auto opened = await_call(common, open_keys_call(common, std::string{topic}, create, within));
  if (!opened) return opened.error();
  return KeyValue{peer, std::move(*opened)};
}

Result<Event> KeyValue::get(std::string_view key, Duration within) const {
  return await_call(*TopicAccess::handle(topic_)->peer, get_key_call(topic_, std::string{key}, within));
}

Result<std::uint64_t> KeyValue::put(std::string_view key, Bytes value, std::optional<std::uint64_t> expect,
                                    Duration within) {
  return write(value, {.key = key}, expect, within);
}

Result<std::uint64_t> KeyValue::remove(std::string_view key, std::optional<std::uint64_t> expect,
                                       Duration within) {
  return write({}, {.attributes = {{tombstone_attribute, true}}, .key = key}, expect, within);
}

Result<std::uint64_t> KeyValue::write(Bytes value, PublishOptions options,
                                      std::optional<std::uint64_t> expect, Duration within) {
  return await_call(*TopicAccess::handle(topic_)->peer,
                    write_key_call(topic_, value, std::move(options), expect, within));
}

Result<Subscription> KeyValue::watch() const {
  return peer_->subscribe(topic_.name(), {.from = Start::last()});
}

}  // namespace boato
