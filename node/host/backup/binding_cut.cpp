// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/binding_cut.hpp"

#include "node/engine/queues/binding.hpp"
#include "node/host/api/history_scan.hpp"
#include "node/host/api/peer_impl.hpp"
#include "overlay/base/text.hpp"
#include "overlay/wire/target.hpp"

namespace boato::backup {

BindingCut::BindingCut(Job& job, const Declaration& queue, std::string source, const queue::Origins& intake)
    : job_{job},
      queue_{queue::name_of(queue.name)},
      source_{std::move(source)},
      settings_{*queue::settings_of(queue.contract)},
      intake_{intake} {
  if (settings_.where.empty()) return;
  if (auto predicate = Predicate::parse(settings_.where)) filter_.emplace(std::move(*predicate));
}

bool BindingCut::satisfies_predicate(const Event& event) {
  const auto judge = [&] {
    SharedBatch& batch = *EventAccess::shared(event);
    batch.home->payloads().begin();
    return filter_->takes(batch, EventAccess::index(event));
  };
  return !filter_ || PeerAccess::impl(job_.peer).common->inbox.call(judge).value_or(true);
}

void BindingCut::write_lacking(FileWriter& file) {
  lacking_bytes_ = 0;
  for (const Event& event : std::exchange(lacking_, {})) {
    if (!satisfies_predicate(event)) continue;
    const wire::EventView view = queue::Message{bytes_of(event)}.view();
    const queue::Buffer content = queue::encode_event(view);
    const Duration ttl{static_cast<Duration::rep>(view.expiry_us - std::min(view.expiry_us, view.time_us))};
    file.add(Queued{queue_, {}, ttl, {content, event.id(), event.topic(), event.number()}});
    ++job_.totals.messages;
  }
}

// A cursor that stays early can only cause duplicates. It stays before a targeted event, because only a
// keeper knows whether that is meant for it.
void BindingCut::add(const Event& event, std::uint64_t place, bool is_behind_cursor, FileWriter& file) {
  constexpr std::size_t lacking_bytes_max = std::size_t{16} << 20;
  if (is_final_ || (source_ != event.domain() && !pattern_takes(source_, event.topic())) ||
      (has_wildcard(settings_.pattern) && !pattern_takes(settings_.pattern, event.topic())))
    return;
  if (is_behind_cursor || intake_.has(binding_origin(event))) {
    write_lacking(file);
    passed_ = place;
    return;
  }
  const SharedBatch& batch = *EventAccess::batch(event);
  if (lacking_.empty() || EventAccess::batch(lacking_.back()) != &batch)
    lacking_bytes_ += batch.bytes.size() + sizeof(SharedBatch);
  lacking_.push_back(event);
  is_final_ = lacking_bytes_ > lacking_bytes_max ||
              (batch.view(EventAccess::index(event)).flags & wire::event_for_some) != 0;
  if (is_final_) lacking_ = {};
}

}  // namespace boato::backup
