// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/index_server.hpp"

#include "overlay/order/merged_runs.hpp"
#include "overlay/order/number_index.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace boato {

void IndexServer::on(LinkId from, const wire::IndexRead& request, const TopicId& channel, Effects& fx) {
  constexpr std::size_t reads_max = 16;
  if (reads_ >= reads_max || request.generation == 0) return decline(from, request, fx);
  ++reads_;
  ReadWish wish{from, request.channel, channel, ReaderId{request.reader}};
  wish.start = {PastKind::number, request.number};
  wish.window = std::min(request.bytes, page_bytes_max);
  wish.index_generation = request.generation;
  fx.read(std::move(wish));
}

void IndexServer::decline(LinkId from, const wire::IndexRead& request, Effects& fx) {
  fx.send(from, Flow::repair, wire::IndexPage{request.channel, request.reader, request.number});
}

void IndexServer::on_read(const ReadWish& wish, const ReadAnswer& answer,
                          const std::function<bool(const PeerId&)>& was_voter, SlabPool& slabs, Effects& fx) {
  if (reads_ > 0) --reads_;
  std::vector<StoredNumbers> blocks = answer.numbers;
  std::erase_if(blocks, [&](const StoredNumbers& block) { return !was_voter(block.announcer); });
  const auto body = merge_runs(join_blocks(blocks, wish.start.value), {});
  fx.send(wish.to, Flow::repair, wire::IndexPage{wish.topic, wish.reader.raw(), wish.start.value},
          body.empty() ? EventRef{} : slabs.copy(body));
}

}  // namespace boato
