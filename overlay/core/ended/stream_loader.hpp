// SPDX-License-Identifier: Apache-2.0
// Moves listed streams between a replica's store and its memory, and deletes the expired ones.
#pragma once

#include "overlay/core/ended/ended_context.hpp"

namespace boato {

class StreamLoader {
 public:
  explicit StreamLoader(const EndedContext& context) : context_{context}, state_{context.state.loading} {}

  // Reads the streams that KeptStreams::knows() has requested. The answer also counts the stored events.
  void load();
  void on_loaded(const EndedQuery& query, const ReadAnswer& answer);
  void unload();
  // Makes a crowded log of the voter forget listed streams.
  void prune_voter();
  // Searches one page of the list for expired streams.
  void sweep();
  void on_swept(const ReadAnswer& answer);

 private:
  [[nodiscard]] bool forget_in_voter(bool may_load);

  const EndedContext& context_;
  EndedState::Loading& state_;
};

}  // namespace boato
