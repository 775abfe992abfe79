// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/kept/epochs.hpp"

#include "node/gateway/mqtt/events/events.hpp"

#include <random>

namespace boato::gateway::mqtt {
namespace {

std::string epoch_name(const PeerId& gateway, std::uint32_t epoch) {
  return to_text(gateway) + ' ' + std::to_string(epoch);
}

}  // namespace

// Replicas of release 0.2.0 know no producers.
ProducerSequence Epochs::next_sequence() {
  return kept_.topic()->deduplicates() ? ProducerSequence{name_, ++sequence_} : ProducerSequence{};
}

void Epochs::on_fenced(std::uint32_t epoch) {
  if (epoch != current_) return;
  if (epoch != 0)
    context_.log("info", "mqtt.fenced", "this gateway was taken for failed, and checks its sessions again");
  for (std::random_device source; current_ == epoch || current_ == 0;) current_ = source();
  name_ = epoch_name(context_.peer.id(), current_);
}

void Epochs::on_kept(const Message& message) {
  if (message.name == fence_name && message.payload == name_) on_fenced(current_);
}

void Epochs::fence(const PeerId& gateway, std::uint32_t epoch, Done done) {
  const std::string name = epoch_name(gateway, epoch);
  Topic* topic = kept_.topic();
  if (topic == nullptr) return done(Error{Errc::closed, "mqtt/kept was removed"});
  if (epoch == 0 || fenced_.contains(name) || !topic->deduplicates()) return done({});
  std::vector<Done>& waiting = fencing_[name];
  waiting.push_back(std::move(done));
  if (waiting.size() > 1) return;
  Message message;
  message.name = fence_name;
  message.payload = name;
  const auto published = publish_event(
      *topic, message, ReceiptLevel::by_contract,
      context_.loop.here([this, name](const Result<Receipt>& receipt) { finish_fence(name, receipt); }),
      {name, 0, 1});
  if (!published) finish_fence(name, published.error());
}

// The receipt of a duplicate proves that another gateway has committed the same fence.
void Epochs::finish_fence(const std::string& name, const Result<Receipt>& receipt) {
  constexpr std::size_t cached_max = 1024;
  if (receipt) {
    if (fenced_.size() == cached_max) fenced_.clear();
    fenced_.insert(name);
    kept_.on_committed(receipt->number);
    if (name == name_) on_fenced(current_);
  }
  const auto waiting = fencing_.extract(name);
  for (const Done& done : waiting.mapped()) done(receipt ? Result<void>{} : receipt.error());
}

}  // namespace boato::gateway::mqtt
