// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/operations.hpp"

#include "overlay/wire/attributes.hpp"

namespace boato::queue {
namespace {

void write_fields(Writer&, std::monostate) {}
void write_fields(Writer&, WantCheckpoint) {}
void read_fields(Reader&, std::monostate) {}
void read_fields(Reader&, WantCheckpoint) {}

void write_fields(Writer& out, const Put& put) {
  put.message.write(out);
  out.duration(put.delay);
  out.duration(put.ttl);
  out.numbers(put.once[0], put.once[1], put.origin.id, put.origin.first, put.origin.seq, put.origin.time_us);
}
void read_fields(Reader& in, Put& put) {
  put.message = Message::read(in);
  put.delay = in.duration();
  put.ttl = in.duration();
  in.numbers(put.once[0], put.once[1], put.origin.id, put.origin.first, put.origin.seq, put.origin.time_us);
  in.require(put.origin.first <= put.origin.seq && put.origin.seq < UINT64_MAX);
}

// Each lease is written as its distance from the one before, modulo 2^64.
void write_fields(Writer& out, const Settle& settle) {
  out.number(!settle.want ? 0 : settle.want->in_line ? 2 : 1);
  if (settle.want) out.numbers(settle.want->base, settle.want->credit);
  out.number(settle.entries.size());
  LeaseId before = 0;
  for (const Settle::Entry& entry : settle.entries) {
    out.numbers(entry.action, entry.first - before, entry.count);
    out.duration(entry.duration);
    before = entry.first;
  }
}
void read_fields(Reader& in, Settle& settle) {
  if (const std::uint64_t wants = in.at_most(2); wants > 0)
    settle.want = Settle::Want{in.number(), in.at_most(credit_max), wants == 2};
  std::uint64_t room = leases_per_operation_max;
  settle.entries.resize(static_cast<std::size_t>(in.at_most(room)));
  LeaseId before = 0;
  for (Settle::Entry& entry : settle.entries) {
    entry = {in.choice(Action::detach), before + in.number(), in.at_most(room), in.duration()};
    room -= entry.count;
    before = entry.first;
  }
}

void write_fields(Writer& out, const AckAndPut& step) {
  out.number(step.lease);
  out.text(step.target);
  step.message.write(out);
}
void read_fields(Reader& in, AckAndPut& step) { step = {in.number(), in.text(), Message::read(in)}; }

void write_fields(Writer& out, const Due& due) {
  out.numbers(due.origin, due.timeouts.size());
  for (const Timeout& timeout : due.timeouts) out.numbers(timeout.kind, timeout.subject, timeout.stamp);
}
void read_fields(Reader& in, Due& due) {
  due.origin = in.number();
  due.timeouts.resize(in.size_at_most(leases_per_operation_max));
  for (Timeout& timeout : due.timeouts) timeout = {in.choice(Timeout::Kind::once), in.number(), in.number()};
}

void write_fields(Writer& out, const Gone& gone) {
  out.stream(gone.consumer);
  out.number(gone.unseen_from);
}
void read_fields(Reader& in, Gone& gone) { gone = {in.stream(), in.number()}; }

void write_fields(Writer& out, const Forwarded& forwarded) {
  out.text(forwarded.target);
  out.numbers(forwarded.origin, forwarded.upto);
}
void read_fields(Reader& in, Forwarded& forwarded) { forwarded = {in.text(), in.number(), in.number()}; }

void write_fields(Writer& out, const Move& move) {
  out.numbers(move.origin, move.number);
  move.message.write(out);
}
void read_fields(Reader& in, Move& move) { move = {in.number(), in.number(), Message::read(in)}; }

void write_fields(Writer& out, const Checkpoint& checkpoint) {
  out.numbers(checkpoint.generation, checkpoint.version, checkpoint.trimmed_bytes, checkpoint.part,
              checkpoint.parts);
  out.blob(checkpoint.bytes);
}
void read_fields(Reader& in, Checkpoint& checkpoint) {
  in.numbers(checkpoint.generation, checkpoint.version, checkpoint.trimmed_bytes, checkpoint.part,
             checkpoint.parts);
  checkpoint.bytes = in.blob();
  in.require(checkpoint.part < checkpoint.parts);
}

void write_fields(Writer& out, const Salvage& salvage) { out.number(salvage.from); }
void read_fields(Reader& in, Salvage& salvage) {
  salvage.from = in.number();
  in.require(salvage.from > 0);
}

void write_fields(Writer& out, const Bound& bound) { out.number(bound.missed); }
void read_fields(Reader& in, Bound& bound) { bound.missed = in.number(); }

void write_fields(Writer& out, const Lost& lost) { out.numbers(lost.origin, lost.first, lost.last); }
void read_fields(Reader& in, Lost& lost) { in.numbers(lost.origin, lost.first, lost.last); }

template <std::size_t Index = 0>
Operation read_operation(std::uint64_t kind, Reader& in) {
  if constexpr (Index == std::variant_size_v<Operation>) {
    return {};
  } else {
    if (kind != Index) return read_operation<Index + 1>(kind, in);
    std::variant_alternative_t<Index, Operation> operation;
    read_fields(in, operation);
    if (!in.done()) return {};
    return operation;
  }
}

}  // namespace

Buffer encode(const Operation& operation) {
  Buffer buffer;
  Writer out{buffer};
  out.number(operation.index());
  std::visit([&](const auto& fields) { write_fields(out, fields); }, operation);
  return buffer;
}

Operation decode(Bytes event) {
  const Message plain{event};
  const wire::EventView view = plain.view();
  wire::EventExt ext;
  if (view.ext.empty() || !wire::decode_ext(view.ext, ext) || ext.content_type != operation_type)
    return Put{plain};
  Reader in{view.payload};
  const std::uint64_t kind = in.number();
  return read_operation(kind, in);
}

std::optional<Message> message_in(Bytes event) {
  const Operation operation = decode(event);
  if (const auto* put = std::get_if<Put>(&operation)) return put->message;
  if (const auto* step = std::get_if<AckAndPut>(&operation)) return step->message;
  if (const auto* move = std::get_if<Move>(&operation)) return move->message;
  return std::nullopt;
}

}  // namespace boato::queue
