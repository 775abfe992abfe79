// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/entry_codec.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/sequencer/config.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace boato {
namespace {

constexpr std::uint8_t with_epoch = 4, with_stream = 8, with_condition = 16, with_group = 32;
constexpr std::size_t seats_bytes_max = 10 + 10 + 1 + (1 + 32 + 10) * wire::voters_max;
constexpr std::size_t entry_bytes_max = 1 + 21 + 42 + 30 + seats_bytes_max;

// A state carries its horizon as the last stream, under a key that no peer can have. Release 0.1.0 reads it
// as an ordinary stream.
PeerId horizon_publisher() {
  PeerId id;
  id.raw.fill(0xff);
  return id;
}

void put(ByteWriter& out, const OrderEpoch& epoch) {
  out.varint(epoch.round);
  out.be(epoch.voter);
  out.varint(epoch.incarnation.raw());
}
OrderEpoch read_epoch(ByteReader& in) {
  OrderEpoch epoch;
  epoch.round = in.varint();
  epoch.voter = in.be<std::uint8_t>();
  epoch.incarnation = Incarnation{in.varint()};
  return epoch;
}
void put(ByteWriter& out, const StreamKey& key) {
  out.bytes(view(key.publisher));
  out.varint(key.incarnation.raw());
}
StreamKey read_stream(ByteReader& in) {
  StreamKey key;
  in.array(key.publisher.raw);
  key.incarnation = Incarnation{in.varint()};
  return key;
}
void put(ByteWriter& out, const wire::ProducerMark& mark) {
  out.be(mark.id);
  out.varint(mark.epoch);
  out.varint(mark.sequence);
}
wire::ProducerMark read_mark(ByteReader& in) {
  return {in.be<std::uint64_t>(), static_cast<std::uint32_t>(in.varint()), in.varint()};
}
void put(ByteWriter& out, const Seats& seats) {
  out.varint(seats.generation);
  out.varint(seats.number);
  out.varint(seats.voters.size());
  for (const Seat& seat : seats.voters) {
    out.be(seat.place);
    out.bytes(view(seat.peer));
    out.varint(seat.life.raw());
  }
}
// Null: more voters than there may be, places that do not rise, or one peer twice.
std::optional<Seats> read_seats(ByteReader& in) {
  Seats seats;
  seats.generation = in.varint();
  seats.number = in.varint();
  const std::uint64_t count = in.varint();
  if (!in.ok() || count > wire::voters_max) return std::nullopt;
  for (std::uint64_t i = 0; i < count; ++i) {
    Seat seat;
    seat.place = in.be<std::uint8_t>();
    in.array(seat.peer.raw);
    seat.life = Incarnation{in.varint()};
    const bool rises = seats.voters.empty() || seats.voters.back().place < seat.place;
    if (!in.ok() || seat.place >= places_max || !rises || seats.has(seat.peer)) return std::nullopt;
    seats.voters.push_back(seat);
  }
  return seats;
}

}  // namespace

void EntryWriter::clear() {
  out_.clear();
  named_.clear();
  epoch_ = {};
}

void EntryWriter::add(const Entry& e) {
  std::array<std::byte, entry_bytes_max> room{};
  ByteWriter out{room};
  const bool epoch = out_.empty() || e.epoch != epoch_;
  const auto at = std::ranges::find(named_, e.stream);
  const bool stream = e.kind == EntryKind::run && at == named_.end();
  out.be(static_cast<std::uint8_t>(static_cast<std::uint8_t>(e.kind) | (epoch ? with_epoch : 0) |
                                   (stream ? with_stream : 0) | (e.only_as != 0 ? with_condition : 0) |
                                   (e.group.count != 0 ? with_group : 0)));
  if (epoch) put(out, epoch_ = e.epoch);
  if (e.kind == EntryKind::run) {
    if (stream) {
      put(out, e.stream);
      named_.push_back(e.stream);
    } else {
      out.varint(static_cast<std::uint64_t>(at - named_.begin()));
    }
    out.varint(e.first.raw());
    out.varint(e.count);
    if (e.only_as != 0) out.varint(e.only_as);
    if (e.group.count != 0) put(out, e.group.producer);
  } else if (e.kind != EntryKind::start) {
    put(out, e.seats);
  }
  out_.insert(out_.end(), out.written().begin(), out.written().end());
}

bool EntryReader::read(Bytes packed) {
  entries_.clear();
  named_.clear();
  ByteReader in{packed};
  Entry e;
  for (bool first = true; in.left() > 0; first = false) {
    const auto what = in.be<std::uint8_t>();
    if (what >= 2 * with_group || (first && (what & with_epoch) == 0)) return false;
    e.kind = static_cast<EntryKind>(what & 3);
    if ((what & with_epoch) != 0) e.epoch = read_epoch(in);
    if (e.epoch.voter >= places_max) return false;
    e.stream = {}, e.first = {}, e.count = 0, e.seats = {}, e.only_as = 0, e.group = {};
    if (e.kind == EntryKind::run) {
      if ((what & with_stream) != 0) {
        named_.push_back(read_stream(in));
        e.stream = named_.back();
      } else {
        const std::uint64_t at = in.varint();
        if (at >= named_.size()) return false;
        e.stream = named_[static_cast<std::size_t>(at)];
      }
      e.first = Seq{in.varint()};
      const std::uint64_t count = in.varint();
      if (count > 0xffffffff) return false;
      e.count = static_cast<std::uint32_t>(count);
      if ((what & with_condition) != 0 && (e.only_as = in.varint()) == 0) return false;
      if ((what & with_group) != 0) e.group = {e.count, read_mark(in)};
    } else if ((what & (with_stream | with_condition | with_group)) != 0) {
      return false;
    } else if (e.kind != EntryKind::start) {
      const auto seats = read_seats(in);
      if (!seats || seats->voters.empty()) return false;
      e.seats = *seats;
    }
    if (!in.ok()) return false;
    entries_.push_back(e);
  }
  return true;
}

namespace {

using StreamRows = std::vector<std::pair<StreamKey, Seq>>;

// Whether the row is the first of so many of its publisher that release 0.4.0 may have forgotten others.
bool begins_full_list(const StreamRows& rows, std::size_t at) {
  const PeerId& publisher = rows[at].first.publisher;
  const std::size_t last = at + starts_of_earlier_voters - 1;
  return (at == 0 || rows[at - 1].first.publisher != publisher) && last < rows.size() &&
         rows[last].first.publisher == publisher;
}

// A row with incarnation 0 holds the publisher's floor plus one. It also marks a full list as complete.
StreamRows with_floor_rows(const LogState& state) {
  std::map<PeerId, Incarnation> floors;
  for (std::size_t at = 0; at < state.streams.size(); ++at)
    if (begins_full_list(state.streams, at)) floors[state.streams[at].first.publisher] = {};
  for (const auto& [publisher, floor] : state.floors) floors[publisher] = floor;
  StreamRows rows = state.streams;
  for (const auto& [publisher, floor] : floors) rows.push_back({{publisher, {}}, Seq{floor.raw() + 1}});
  std::ranges::sort(rows);
  return rows;
}

void take_floor_rows(LogState& state) {
  for (std::size_t at = 0; at < state.streams.size(); ++at) {
    const auto& [key, value] = state.streams[at];
    if (key.incarnation != Incarnation{}) {
      if (begins_full_list(state.streams, at)) state.floors.push_back(key);
    } else if (value > Seq{1}) {
      state.floors.push_back({key.publisher, Incarnation{value.raw() - 1}});
    }
  }
  std::erase_if(state.streams, [](const auto& row) { return row.first.incarnation == Incarnation{}; });
}

}  // namespace

std::vector<std::byte> pack_state(const LogState& state) {
  const StreamRows streams = with_floor_rows(state);
  std::vector<std::byte> room(96 + seats_bytes_max + (streams.size() + 1) * 52 + state.producers.size() * 33);
  ByteWriter out{room};
  out.varint(state.lsn);
  out.be(state.chain);
  put(out, state.epoch);
  out.varint(state.number);
  put(out, state.seats);
  const bool has_horizon = state.horizon > Incarnation{};
  out.varint(streams.size() + (has_horizon ? 1 : 0));
  for (const auto& [key, last] : streams) {
    put(out, key);
    out.varint(last.raw());
  }
  if (has_horizon) {
    put(out, StreamKey{horizon_publisher(), state.horizon});
    out.varint(1);
  }
  for (const ProducerRow& row : state.producers) {
    put(out, row.mark);
    out.varint(row.lsn);
  }
  BOATO_CHECK(out.ok());
  room.resize(out.used());
  return room;
}

std::optional<LogState> read_state(Bytes packed) {
  ByteReader in{packed};
  LogState state;
  state.lsn = in.varint();
  state.chain = in.be<std::uint64_t>();
  state.epoch = read_epoch(in);
  state.number = in.varint();
  const auto seats = read_seats(in);
  if (!seats || (state.lsn > 0 && seats->voters.empty())) return std::nullopt;
  state.seats = *seats;
  const std::uint64_t streams = in.varint();
  if (!in.ok() || streams > in.left() / 34 || state.epoch.voter >= places_max) return std::nullopt;
  for (std::uint64_t i = 0; i < streams; ++i) {
    const StreamKey key = read_stream(in);
    state.streams.emplace_back(key, Seq{in.varint()});
  }
  while (in.ok() && in.left() > 0 && state.producers.size() < ProducerTable::rows_max)
    state.producers.push_back({read_mark(in), in.varint()});
  const auto wild = [](const auto& stream) { return stream.second.raw() > std::uint64_t{1} << 62; };
  if (!in.done() || std::ranges::any_of(state.streams, wild) ||
      !std::ranges::is_sorted(state.streams, {}, &std::pair<StreamKey, Seq>::first))
    return std::nullopt;
  for (; !state.streams.empty() && state.streams.back().first.publisher == horizon_publisher();
       state.streams.pop_back())
    state.horizon = std::max(state.horizon, state.streams.back().first.incarnation);
  take_floor_rows(state);
  return state;
}

}  // namespace boato
