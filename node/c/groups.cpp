// SPDX-License-Identifier: Apache-2.0
// The functions of boato.h for groups.
#include "node/c/handles.hpp"
#include "node/c/options.hpp"

int boato_group_open(boato_peer* peer, const char* name, boato_group** group) {
  using namespace boato::c;
  return guarded([&] { return hand_out<boato_group>(peer->peer.group(or_empty(name)), group); });
}

int boato_group_join(boato_peer* peer, const char* name, int64_t timeout_ms, boato_group** group) {
  using namespace boato::c;
  return guarded([&] {
    return hand_out<boato_group>(peer->peer.join_group(or_empty(name), from_milliseconds(timeout_ms)), group);
  });
}

int boato_group_send(boato_group* group, const boato_message* message, boato_options options,
                     int64_t timeout_ms, boato_publication** publication) {
  using namespace boato::c;
  return guarded([&] {
    auto read = publish_options(message);
    if (read) read = delivery_options(std::move(*read), options);
    if (!read) return fail(read.error());
    read->room_within = from_milliseconds(timeout_ms);
    return hand_out<boato_publication>(group->group.send(view_of(message->payload), *read), publication);
  });
}

int boato_group_receive(boato_group* group, int64_t timeout_ms, boato_item** item) {
  using namespace boato::c;
  return guarded(
      [&] { return hand_out<OwnedItem>(group->group.receive(from_milliseconds(timeout_ms)), item); });
}

void boato_group_free(boato_group* group) { delete group; }
