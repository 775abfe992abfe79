// SPDX-License-Identifier: Apache-2.0
// The answering side of gap verification. A VOUCH asks which events of a sparse stream were for the
// requester. Any member sends the matching events that it has and the requester lacks. Only a member that had
// every event also answers VOUCHED, which lets the requester skip the other numbers.
#pragma once

#include "overlay/effects/past.hpp"
#include "overlay/multicast/base/participation.hpp"
#include "overlay/multicast/base/send_log.hpp"
#include "overlay/multicast/selective/content_router.hpp"
#include "overlay/multicast/selective/vouch_scanner.hpp"
#include "overlay/multicast/selective/voucher.hpp"

#include <functional>
#include <vector>

namespace boato {

class VouchServer {
 public:
  // The reader of the store reads that this class requests.
  static constexpr ReaderId store_reader{0xfffffffd};

  VouchServer(const MulticastContext& context, const Participation& participation, const CastLedger& ledger,
              SendLog& log, BatchSignatures& signatures, Courier& courier, Voucher& voucher,
              ContentRouter& router)
      : context_{context},
        participation_{participation},
        log_{log},
        courier_{courier},
        voucher_{voucher},
        router_{router},
        scanner_{context, ledger, signatures, router} {}

  // `body` is the requester's roster entry. If the VOUCH is for this member, the caller has merged the entry
  // into the roster, and passes it only if it was new.
  void on(Time now, const LinkInfo& from, const wire::Vouch& vouch, const EventRef& body, Effects& fx);
  using ReadMemory = std::function<ReadAnswer(const ReadWish&)>;
  // This member's replica is in memory, and is read at once.
  void set_memory(ReadMemory read) { read_memory_ = std::move(read); }
  // Answers the requests that waited for this read.
  void on_store_read(Time now, const StreamSpan& span, const ReadAnswer& result, Effects& fx);

 private:
  struct Request {
    wire::Vouch message;
    HaveEntry held;  // The decoded `message.held`. The requester asks about the numbers above `held.upto`.
    bool filter_was_known = false;
    const ReadAnswer* store = nullptr;
  };
  struct Waiting {
    StreamSpan span;
    wire::Vouch message;  // Its field `held` is empty, because the frame is gone.
    std::vector<std::byte> held;
    Time since{};
  };

  void answer(Time now, const Request& request, Effects& fx);
  [[nodiscard]] const MemberRecord* find_requester(const wire::Vouch& vouch) const;
  // True: a replica or the store will answer instead, because the cache lacks the first requested events.
  [[nodiscard]] bool delegate(Time now, const Request& request, const MemberRecord& requester,
                              StreamIndex stream, Seq upto, Effects& fx);
  void redirect_to_replica(wire::Vouch vouch, const MemberRecord& requester, Effects& fx);
  // False: the store has nothing in the range.
  [[nodiscard]] bool read_store(Time now, const Request& request, SeqRange range, Effects& fx);
  [[nodiscard]] bool can_vouch(StreamIndex stream, Seq asked, Seq oldest_cached) const;
  [[nodiscard]] Seq scan_start(const Request& request, Seq oldest_cached, Seq upto) const;

  const MulticastContext& context_;
  const Participation& participation_;
  SendLog& log_;
  Courier& courier_;
  Voucher& voucher_;
  ContentRouter& router_;
  VouchScanner scanner_;
  ReadMemory read_memory_;
  std::vector<Waiting> waiting_;  // These requests wait for the store.
};

}  // namespace boato
