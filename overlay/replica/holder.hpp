// SPDX-License-Identifier: Apache-2.0
// One replica of one topic: everything that comes is asked to be kept, and what is on disk is said to whom it
// concerns.
//   batch -> keep() -> Journal -> the store -> on_stored() -> HELD to its publisher
// Rules: (1) HELD means held: it is said only of what the store has answered for, payload and signature;
// (2) it never steps over a hole. Who has lost its disk holds less than it once said, and says so: its old
// word ends with its old link. CatchUp fetches what the store lacks. Knows numbers and batches;
// does not know how the store keeps them.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/replica/config.hpp"
#include "overlay/replica/journal.hpp"
#include "overlay/replica/repeat_check.hpp"
#include "overlay/replica/stored.hpp"
#include "overlay/replica/unstored_batches.hpp"
#include "overlay/stream/divider.hpp"
#include "overlay/stream/event_cache.hpp"
#include "overlay/stream/kept_streams.hpp"
#include "overlay/stream/stream_set.hpp"
#include "overlay/wire/replica_set.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace boato {

class Holder {
 public:
  struct Context {
    const HolderConfig& config;
    const Self& self;
    const LinkTable& links;
    const wire::ReplicaSet& set;
    const std::uint64_t& configuration;  // of the set
    TopicTag tag;
    TopicId id;
    SlabPool& slabs;             // for events that are cut out of batches
    bool numbered = false;       // its events get numbers, some perhaps only a certain one
    bool pinned = false;         // it is a topic with checkpoints, or the order channel of one
    bool deferred = false;       // it is an order channel on disk; the voters' logs already have its numbers
    const bool* lost = nullptr;  // While this is true, the replica acknowledges nothing.
    // The store has had no room for events up to here, or has refused them.
    std::function<void(Time, StreamTag, Seq upto, bool is_refused)> on_unstored{};
  };
  // A stored event with keep_from.
  struct Checkpoint {
    StreamTag stream;
    Seq seq;
    std::uint64_t keep_from = 0;
  };
  Holder(const Context& context, LogSlot log) : context_{context}, log_{log} {}

  // The topic has checkpoints from now on.
  void pin() { context_.pinned = true; }

  // What the store held when the process began.
  void recover(const StoredStream& stream);
  // These events of a kept stream have come from another replica, without passing the cache.
  void note_copied(Time now, StreamTag tag, SeqRange events) {
    kept_.find(tag)->copied.add({events.first, events.last, now, now});
  }

  // Whether a batch of this stream is neither on disk nor on its way there.
  [[nodiscard]] bool lacks(StreamTag tag, SeqRange range) const;
  // A batch that is new here, or came again; its signature was checked, if it is lacking. Asks for it to be
  // kept unless that was done.
  void keep(Time now, StreamTag tag, const wire::BatchView& batch, const EventRef& bytes, Journal& journal,
            Effects& fx);
  // Writes the announcements again that the store has refused, or has had no room for.
  void retry_unstored(Time now, StreamTag tag, Journal& journal);
  // Adds a stream without events. False: there is no room for it.
  bool add_stream(StreamTag tag, const StreamKey& key);
  // Stores a batch from below the floor, if it has the last value of a key.
  void keep_last_value(StreamTag tag, const wire::BatchView& batch, const EventRef& bytes,
                       Journal& journal) const;
  // The time to live of these events has ended, so those that are missing will not come.
  void keep_expired(StreamTag tag, SeqRange events, Journal& journal);
  // The rising runs of the range that are absent or damaged, and are not being written.
  [[nodiscard]] static std::vector<SeqRange> missing(const KeptStream& kept, SeqRange range);
  void on_damage(StreamTag tag, std::vector<SeqRange> damaged);
  void on_destroyed(StreamTag tag, Seq upto) { kept_.find(tag)->destroyed_upto = upto; }
  // No peer has the events of the holes up to here, so the stream continues above them.
  void skip_lost(StreamTag tag, Seq upto);
  // The store's answer.
  void on_stored(Time now, const Journal::Asked& asked, std::optional<Refusal> refused);
  // Retention has let go of everything up to `floor`.
  void on_floor(StreamTag tag, Seq floor);
  // The same, and what is missing below still is: a voter of a total order counts no number as held that it
  // never had.
  void let_go(StreamTag tag, Seq upto);
  // Another replica has: what is lacking here will not come.
  void on_expired(StreamTag tag, Seq floor, Journal& journal);
  // Another replica keeps this stream from behind `floor` on, and so will this one.
  void inherit(StreamTag tag, const StreamKey& key, Seq floor, Journal& journal);
  // The order channel has announced a number for this event.
  void on_announced(StreamTag tag, Seq event);
  // Perhaps a publisher of streams that are kept here.
  void on_link_up(const LinkInfo& link);
  // At the end of a turn: HELD for all that rose.
  void tell(Effects& fx);
  // f(const StreamKey&, SeqRange, std::span<const wire::Condition>) for each stream that is held further,
  // without a hole, than when this was called last: what may be numbered, and the conditions on what is new
  // of it.
  // A stream waits for a later call unless `is_ready(const KeptStream&)` is true.
  template <class F, class Ready>
  void take_risen(F&& f, const Ready& is_ready) {
    std::erase_if(risen_, [&](StreamTag tag) {
      KeptStream* kept = kept_.find(tag);
      if (kept && !is_ready(*kept)) return false;
      if (kept && std::exchange(kept->risen, false) && kept->begins <= kept->stored.frontier()) {
        const auto next =
            std::ranges::upper_bound(kept->conditions, kept->stored.frontier(), {}, &wire::Condition::seq);
        f(kept->key, SeqRange{kept->begins, kept->stored.frontier()},
          std::span{kept->conditions.begin(), next});
        kept->conditions.erase(kept->conditions.begin(), next);
      }
      return true;
    });
  }
  template <class F>
  void take_risen(F&& f) {
    take_risen(f, [](const KeptStream&) { return true; });
  }
  // The conditions on events of a batch that is kept or about to be, for take_risen.
  void note_conditions(StreamTag tag, const wire::BatchView& batch);
  // Removes and returns the stored checkpoints of a stream up to an event.
  [[nodiscard]] std::vector<Checkpoint> take_checkpoints(StreamTag stream, Seq upto);
  void raise_all() {  // somebody else is to hear of all of them
    for (KeptStream& kept : kept_.all()) rise(kept);
  }
  // A stream that this peer knows nothing of begins behind `upto` for it: what was before, replicas have had.
  void begin_behind(StreamTag tag, const StreamKey& key, Seq upto);
  // The same of one that it knows in part: what is lacking up to `upto` will not come.
  void give_up(StreamTag tag, const StreamKey& key, Seq upto);
  // The same for events that an earlier generation has numbered. A stream without events begins after them.
  void skip_settled(StreamTag tag, const StreamKey& key, Seq upto);

  [[nodiscard]] bool has_room_for(StreamTag tag) const {
    return kept_.size() < context_.config.streams_max + recovered_expired_ || kept_.find(tag);
  }
  // Forgets the expired streams for which `unused(const KeptStream&)` is true.
  template <class F>
  void forget_expired(F&& unused) {
    const std::size_t count =
        kept_.erase_if([&](const KeptStream& kept) { return kept.expired() && unused(kept); });
    recovered_expired_ -= std::min(count, recovered_expired_);
    has_forgotten_ = has_forgotten_ || count > 0;
    drop_unknown_tags();
  }

  // --- The list of ended streams (docs/design/ended.md).

  // Call it after recover().
  void recover_list(Incarnation horizon);
  // Adds the stream of an entry even beyond the limit, because listing it makes room.
  const KeptStream& add_ended(const EndedEntry& entry) {
    return kept_.make(entry.tag, {entry.publisher, entry.incarnation});
  }
  // Writes entries for streams that are in memory. One such write runs at a time.
  void list(std::vector<EndedEntry> entries, Journal& journal);
  [[nodiscard]] bool is_listing() const { return !listing_.empty(); }
  void on_listed(bool is_stored);
  // Takes the store's answer for requested streams.
  void on_loaded(std::span<const StreamTag> tags, const EndedAnswer& answer);
  // Leaves to the store the listed streams for which `is_unused` is true.
  void unload(const std::function<bool(const KeptStream&)>& is_unused);
  // Deletes an expired stream that is not in memory.
  void forget_listed(const EndedEntry& entry, Journal& journal);

  // A pull that only the store can answer. False: one of this link waits already, or too many do.
  bool read(LinkId link, StreamTag stream, SeqRange range, Effects& fx);
  void on_read(LinkId link) { std::erase(reading_, link); }
  void on_link_down(LinkId link) { std::erase(reading_, link); }

  [[nodiscard]] RepeatCheck& repeats() { return repeats_; }
  // The stream's publisher hears again how far it is stored.
  void acknowledge_again(StreamTag tag) {
    if (KeptStream* kept = kept_.find(tag)) note(*kept);
  }

  [[nodiscard]] const KeptStreams& kept() const { return kept_; }
  [[nodiscard]] LogSlot log() const { return log_; }
  [[nodiscard]] Seq stored_upto(StreamTag tag) const;
  void check_invariants() const { kept_.check_invariants(); }

 private:
  void ask(Time now, KeptStream& kept, const wire::BatchView& batch, const EventRef& bytes, Journal& journal);
  void ask_missing(Time now, KeptStream& kept, const wire::BatchView& batch, const EventRef& bytes,
                   Journal& journal);
  bool note_checkpoints(StreamTag tag, const wire::BatchView& batch);
  void drop_unknown_tags();
  void note(KeptStream& kept);
  void rise(KeptStream& kept);

  Context context_;
  const LogSlot log_;
  KeptStreams kept_;
  RepeatCheck repeats_;
  UnstoredBatches unstored_;             // only of an order channel on disk
  std::vector<Checkpoint> checkpoints_;  // whose numbers are not known, oldest first
  std::vector<LinkId> reading_;
  std::vector<EndedEntry> listing_;
  Fresh fresh_;
  std::unique_ptr<Divider> divider_;   // made when it is needed
  std::vector<StreamTag> news_;        // streams whose publishers have not heard how far they are stored
  std::vector<StreamTag> risen_;       // see take_risen
  std::size_t recovered_expired_ = 0;  // expired streams of the store do not count towards the limit
  bool has_forgotten_ = false;
};

}  // namespace boato
