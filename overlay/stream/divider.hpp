// SPDX-License-Identifier: Apache-2.0
// Cuts events out of batches for those that want no others, and checks signatures: one is checked once for
// all pieces that bear it, as long as it is remembered. Knows bytes; does not know members.
#pragma once

#include "overlay/base/mix.hpp"
#include "overlay/base/mutant.hpp"
#include "overlay/base/slab.hpp"
#include "overlay/stream/stream_key.hpp"
#include "overlay/wire/hash_tree.hpp"
#include "overlay/wire/unsigned_slicer.hpp"

#include <algorithm>
#include <vector>

namespace boato {

class Divider {
 public:
  // Before cut(): a batch that is divisible(). It stays where it is meanwhile.
  void begin(const Crypto& crypto, const wire::BatchView& batch) {
    if (batch.is_unsigned())
      slicer_.read(batch);
    else
      tree_.read(crypto, batch);
    batch_ = batch;
    left_ = batch.count;
  }
  // Events of it, in rising order. Pieces of one batch lie side by side, so that small ones share a slab.
  [[nodiscard]] EventRef cut(SlabPool& slabs, SeqRange run) {
    const auto index = static_cast<std::size_t>(run.first.raw() - batch_.first.raw());
    const auto count = static_cast<std::size_t>(run.count());
    const std::size_t bytes =
        batch_.is_unsigned() ? slicer_.piece_bytes(index, count) : tree_.piece_bytes(index, count);
    if (!slab_ || slab_.capacity() - used_ < bytes) {
      // Room for as many pieces of this size as can follow, but for a large batch not all at once.
      slab_ = slabs.take(std::max(bytes, std::min(slab_bytes, bytes * (left_ / count + 1))));
      used_ = 0;
    }
    left_ -= std::min(left_, count);
    ByteWriter out{std::span{slab_.data() + used_, bytes}};
    if (batch_.is_unsigned())
      slicer_.write_piece(index, count, out);
    else
      tree_.write_piece(index, count, out);
    BOATO_CHECK(out.ok() && out.left() == 0);
    EventRef piece = slab_.slice(used_, static_cast<std::uint32_t>(bytes));
    used_ += static_cast<std::uint32_t>(bytes);
    return piece;
  }
  void end() { slab_ = SlabRef{}; }

  // Whether the signature of a tree or a piece holds. `asked`: that was not known, and was computed.
  // Not between begin() and end().
  [[nodiscard]] bool signature_holds(const Crypto& crypto, const NetworkId& network, const TopicId& topic,
                                     const wire::BatchView& batch, bool& asked) {
    const wire::SignedRoot root = wire::signed_root(crypto, batch, tree_);
    if (known_.empty()) known_.resize(roots_max);
    wire::SignedRoot& known = known_[mix(root.first.raw() ^ root.publisher.raw[0]) % roots_max];
    asked = known != root;
    if (!asked) return true;
    if (BOATO_MUTANT(251)) known = root;  // 251: what is refused once passes from then on
    if (!wire::signature_holds(crypto, network, topic, root)) return false;
    known = root;
    return true;
  }

 private:
  static constexpr std::size_t slab_bytes = 65536;
  static constexpr std::size_t roots_max =
      128;  // x 152 B, in topics where events travel alone; newer ones win
  wire::HashTree tree_;
  wire::UnsignedSlicer slicer_;
  wire::BatchView batch_;
  SlabRef slab_;
  std::uint32_t used_ = 0;
  std::size_t left_ = 0;  // events that may still be cut out
  std::vector<wire::SignedRoot> known_;
};

}  // namespace boato
