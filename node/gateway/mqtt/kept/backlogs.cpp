// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/kept/backlogs.hpp"

#include <algorithm>

namespace boato::gateway::mqtt {

Backlogs::Backlogs(Broker& broker) : broker_{broker} {
  broker_.records.watch([this](const std::string& client, const Record* record) {
    if (active_) on_record(client, record);
  });
  broker_.table.watch([this](const std::string& key, const TableEntry* entry) {
    if (!key.starts_with(copy_prefix)) return;
    if (const auto old = sizes_.extract(copy_number(key))) bytes_ -= old.mapped();
    if (entry != nullptr) bytes_ += sizes_[copy_number(key)] = entry->value.size();
  });
}

void Backlogs::reset(bool active) {
  active_ = active;
  tree_ = {};
  backlogs_.clear();
  next_ = idle;
  if (!active) return;
  for (const std::string& client : broker_.records.persistent())
    if (const std::optional<Record> record = broker_.records.find(client)) on_record(client, &*record);
}

void Backlogs::on_record(const std::string& client, const Record* record) {
  if (const auto old = backlogs_.extract(client))
    for (const Interest& interest : old.mapped().interests) tree_.erase(interest.filter.text, &interest);
  if (record == nullptr || record->expiry == 0) return;
  Backlog& backlog = backlogs_[client];
  for (const Filter& filter : record->filters)
    if (filter.options.qos > 0 && !is_shared(filter.text)) backlog.interests.push_back({{filter}, &backlog});
  for (const Interest& interest : backlog.interests) tree_.insert(interest.filter.text, &interest);
  backlog.first = std::max<std::uint64_t>(record->next_number, 1);
  for (const Delivery& delivery : record->deliveries)
    if (delivery.number != 0) backlog.first = std::min(backlog.first, delivery.number);
  backlog.next = backlog.first;
  backlog.offline = record->offline_since.has_value();
  if (!backlog.offline || backlog.interests.empty()) return;
  next_ = std::min(next_, backlog.first);
  catch_up();
}

std::vector<Backlogs::Backlog*> Backlogs::owed(std::uint64_t number, const Message& message) const {
  std::vector<const Route*> routes;
  tree_.match(message.name, routes);
  std::vector<Backlog*> found;
  for (const Route* route : routes) {
    Backlog* backlog = static_cast<const Interest*>(route)->backlog;
    if (number >= backlog->first && number > route->filter.after) found.push_back(backlog);
  }
  return found;
}

void Backlogs::on_kept(std::uint64_t number, const MessagePtr& message) {
  if (number != next_) return;
  consider(number, message);
  ++next_;
}

void Backlogs::consider(std::uint64_t number, const MessagePtr& message) {
  if (!message || message->qos == 0) return;
  bool wanted = false;
  for (Backlog* backlog : owed(number, *message)) {
    if (!backlog->offline || number < backlog->next) continue;
    backlog->next = number + 1;
    wanted = ++backlog->copies <= copies_max_ || wanted;
  }
  if (!wanted) return;
  TableChange change{copy_key(number), encode_message(*message)};
  const std::size_t size = change.value->size();
  const TableEntry* present = broker_.table.find(change.key);
  if ((present != nullptr && present->value == change.value) || bytes_ + unwritten_bytes_ + size > bytes_max_)
    return;
  constexpr std::size_t overhead = 32;
  if (batch_bytes_ + size + overhead * batch_.size() > broker_.packet_max / 2) flush();
  if (batch_.empty()) broker_.context.loop.defer([this] { flush(); });
  batch_.push_back(std::move(change));
  batch_bytes_ += size;
  unwritten_bytes_ += size;
}

// After a failure, the next second begins again from the records.
void Backlogs::flush() {
  if (batch_.empty()) return;
  broker_.table.write(std::exchange(batch_, {}),
                      [this, size = std::exchange(batch_bytes_, 0)](const Result<std::uint64_t>& written) {
                        unwritten_bytes_ -= size;
                        if (!written && written.error().code != Errc::too_large) reset(false);
                      });
}

void Backlogs::catch_up() {
  if (reading_ || broker_.kept.topic() == nullptr || next_ > broker_.kept.handled()) return;
  reading_ = true;
  broker_.kept.read(next_, [this](const Result<KeptPagePtr>& page) {
    reading_ = false;
    if (!page || (*page)->next == (*page)->first) return;
    if ((*page)->covers(next_)) {
      for (const KeptPage::Entry& entry : (*page)->entries)
        if (entry.number >= next_) consider(entry.number, entry.message);
      next_ = (*page)->next;
    }
    catch_up();
  });
}

void Backlogs::erase_unneeded() {
  constexpr std::size_t checks_max = 1024;
  std::vector<TableChange> erasures;
  auto at = sizes_.upper_bound(swept_);
  for (std::size_t checks = 0; at != sizes_.end() && checks < checks_max; ++at, ++checks) {
    swept_ = at->first;
    const std::string key = copy_key(at->first);
    const MessagePtr message = decode_message(broker_.table.find(key)->value);
    if (!message || owed(at->first, *message).empty()) erasures.push_back({key});
  }
  if (at == sizes_.end()) swept_ = 0;
  if (!erasures.empty()) broker_.table.write(erasures);
}

void Backlogs::on_restart() {
  if (active_)
    for (const auto& [number, size] : sizes_) broker_.table.write({{copy_key(number)}});
  reset(false);
}

void Backlogs::on_second() {
  if (const bool first = broker_.table.presence().is_first(); first != active_) reset(first);
  if (!active_) return;
  if (next_ != idle) broker_.kept.open({});
  catch_up();
  erase_unneeded();
}

}  // namespace boato::gateway::mqtt
