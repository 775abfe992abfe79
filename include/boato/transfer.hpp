// SPDX-License-Identifier: Apache-2.0
// A topic on disk to a file and back, for moving data between overlays and for keeping it. The file holds the
// batches as their publishers signed them; whoever reads it needs to trust nobody who had it meanwhile.
// The file of an unsigned topic proves nothing about its publishers, so no signed topic imports it.
#pragma once

#include <boato/peer.hpp>
#include <boato/result.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace boato {

struct Transfer {
  std::uint64_t events = 0;
  std::uint64_t missing = 0;    // export: told as gaps; import: 0
  std::uint64_t duplicate = 0;  // import: were there already, from an earlier try
  bool minority = false;        // rescue: no quorum was reachable, so acknowledged events may be missing
};

// Writes everything that the replicas keep of the topic at this moment. The file is there whole or not at
// all. Errors: no_such, not_allowed (not on disk), no_quorum, bad_config (the file cannot be written, or
// exists and is neither empty nor an earlier export), timeout.
[[nodiscard]] Result<Transfer> export_topic(Peer& peer, std::string_view topic, const std::string& file,
                                            Duration within);
// The same, but without a quorum it writes what the reachable replicas keep. A file that may lack events
// replaces no earlier one, with either function: ".incomplete" is then added to its name.
[[nodiscard]] Result<Transfer> rescue_topic(Peer& peer, std::string_view topic, const std::string& file,
                                            Duration within);

// Checks all of the file, digest and signatures, and then publishes its events, in the topic it was made from
// or in `topic`, which is founded with the same contract if there is none. They are this peer's events now:
// the attributes $origin and $time say which they were and when. Doing it again adds only what is not there.
// Errors: bad_config (no such file, or it does not check: nothing was published), and those of Peer::topic.
[[nodiscard]] Result<Transfer> import_topic(Peer& peer, const std::string& file, std::string_view topic,
                                            Duration within);

}  // namespace boato
