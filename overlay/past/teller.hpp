// SPDX-License-Identifier: Apache-2.0
// A replica's side of reading the past: says where streams begin, and gives what its store has. Keeps nothing
// of a reader but its question that waits for the store. Knows numbers; the store knows places and times.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/past/config.hpp"
#include "overlay/past/stream_lister.hpp"
#include "overlay/stream/kept_streams.hpp"
#include "overlay/wire/past_messages.hpp"

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace boato {

class PastTeller {
 public:
  struct Context {
    const PastConfig& config;
    const Self& self;
    TopicTag tag;
    TopicId topic;
    const std::string& name;             // of the topic
    const std::uint64_t& configuration;  // that this replica follows
    const std::uint64_t& whole;          // and the one of which it has all that it owes
    const bool& lost;                    // its disk is gone, and what it had not all here again
    // Whether a hole in this stream may still be filled. Empty: every hole may.
    std::function<bool(const StreamKey&)> expects{};
    // Reads an in-memory store at once. Empty: the host reads the store on disk.
    std::function<ReadAnswer(const ReadWish&)> read_memory{};
    SlabPool* slabs = nullptr;  // for pieces of batches; null: batches travel whole
    // In an order channel, it gives wire::OpenPastTell::log_end.
    std::function<std::uint64_t()> log_end{};
  };
  explicit PastTeller(Context context) : context_{std::move(context)} {}

  void on(const LinkInfo& from, const wire::PastAsk& ask, const KeptStreams& kept, Effects& fx);
  // False: malformed.
  [[nodiscard]] bool on(const LinkInfo& from, const wire::PastRead& read, const KeptStreams& kept,
                        Effects& fx, std::uint64_t window = 0);
  // Reads the next pages of long answers, as far as their links have room.
  void on_deadline(Time now, const LinkTable& links, const KeptStreams& kept, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return std::min(due_, lister_.next_deadline()); }
  [[nodiscard]] StreamLister& lister() { return lister_; }
  void on_read(const ReadWish& wish, const ReadAnswer& answer, const KeptStreams& kept, Effects& fx);
  void on_link_down(LinkId link) {
    std::erase_if(reading_, [&](const auto& reader) { return std::get<LinkId>(reader) == link; });
  }

 private:
  void read(ReadWish wish, const KeptStreams& kept, Effects& fx);
  // `starts`: streams that begin elsewhere than at their ends.
  void tell(LinkId to, ReaderId reader, const PastStart& start, std::uint64_t place,
            std::span<const StreamSpan> starts, const KeptStreams& kept, Effects& fx);
  void give(const ReadWish& wish, unsigned flags, std::uint64_t place, std::span<const StreamSpan> left_out,
            const EventRef& batch, Effects& fx) const;
  // Returns true if the answer goes on with another page.
  bool plan_next_page(ReadWish wish, const ReadAnswer& answer, std::size_t sent);

  struct NextPage {
    ReadWish wish;
    bool is_flushed = false;  // the link's backlog includes the previous page
  };
  using Turn = std::vector<NextPage>::iterator;
  // Removes the waiting request that this one repeats, and returns its place in the line.
  [[nodiscard]] Turn withdraw(const ReadWish& wish);
  // Reads a page now, or waits at `turn` until its link has room.
  void read_in_turn(const LinkInfo& from, ReadWish wish, Turn turn, const KeptStreams& kept, Effects& fx);

  const Context context_;
  StreamLister lister_{context_.topic};
  std::vector<NextPage> next_pages_;
  Time due_ = never;
  std::vector<std::tuple<LinkId, ReaderId, PastKind>> reading_;
};

}  // namespace boato
