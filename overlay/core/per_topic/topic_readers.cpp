// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/per_topic/topic_readers.hpp"

#include "overlay/past/numbered_reader.hpp"
#include "overlay/past/reading.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

// Both lists are sorted by id.
constexpr auto id_of_reading = [](const Owned<Reading>& reading) { return reading->reader.id(); };
constexpr auto id_of_numbered = [](const Owned<NumberedReader>& reader) { return reader->id(); };

}  // namespace

TopicReaders::TopicReaders() = default;

TopicReaders::~TopicReaders() = default;

Reading* TopicReaders::find(ReaderId id) { return const_cast<Reading*>(std::as_const(*this).find(id)); }

const Reading* TopicReaders::find(ReaderId id) const {
  const auto at = std::ranges::lower_bound(plain_, id, {}, id_of_reading);
  return at == plain_.end() || id_of_reading(*at) != id ? nullptr : &**at;
}

NumberedReader* TopicReaders::find_numbered(ReaderId id) {
  const auto at = std::ranges::lower_bound(numbered_, id, {}, id_of_numbered);
  return at == numbered_.end() || id_of_numbered(*at) != id ? nullptr : &**at;
}

Reading& TopicReaders::add(Time now, PastReader reader) {
  const auto at = std::ranges::upper_bound(plain_, reader.id(), {}, id_of_reading);
  Reading& reading = plain_.emplace(at)->emplace(Reading{std::move(reader), std::nullopt});
  reading.opened = reading.look_at = now;
  return reading;
}

NumberedReader& TopicReaders::add_numbered(const NumberedContext& context, ReaderId id, std::uint64_t from) {
  return numbered_.emplace(std::ranges::upper_bound(numbered_, id, {}, id_of_numbered))
      ->emplace(context, id, from);
}

void TopicReaders::remove(ReaderId id) {
  std::erase_if(plain_, [&](const auto& r) { return r->reader.id() == id; });
}

void TopicReaders::remove_numbered(ReaderId id) {
  std::erase_if(numbered_, [&](const auto& r) { return r->id() == id; });
}

void TopicReaders::remove_closed(Time now) {
  std::erase_if(plain_, [&](const auto& reading) {
    return reading->closing() && (reading->close_by <= now || !reading->cursor || reading->cursor->clean());
  });
}

void TopicReaders::remove_all() {
  plain_.clear();
  numbered_.clear();
}

void TopicReaders::on_link_up(Time now) {
  for (auto& reading : plain_)
    if (reading->cursor) reading->cursor->on_link_up(now);
}

void TopicReaders::on_link_down(Time now, const LinkInfo& link) {
  for (auto& reading : plain_) {
    reading->reader.on_link_down(now, link.id);
    if (reading->cursor) reading->cursor->on_link_down(now, link.peer);
  }
  for (auto& reader : numbered_) reader->on_link_down(now, link.id);
}

void TopicReaders::on_replicas_changed(Time now) {
  for (auto& reading : plain_) reading->ask_anew(now);
}

Time TopicReaders::next_deadline() const {
  Time soonest = never;
  for (const auto& reading : plain_) soonest = std::min(soonest, reading->next_deadline());
  for (const auto& reader : numbered_) soonest = std::min(soonest, reader->next_deadline());
  return soonest;
}

void TopicReaders::check_invariants() const {
  for (const auto& reading : plain_)
    if (reading->takes()) reading->reader.check_invariants();
  for (const auto& reader : numbered_) reader->check_invariants();
}

}  // namespace boato
