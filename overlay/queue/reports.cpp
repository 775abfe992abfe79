// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/reports.hpp"

namespace boato::queue {

Buffer encode(const Hello& hello) {
  Buffer buffer;
  Writer{buffer}.numbers(hello.log_id, hello.session, hello.starts, hello.last_lease, hello.known.generation,
                         hello.known.number);
  return buffer;
}

// Both decoders ignore further bytes, which a later release may add.
std::optional<Hello> decode_hello(Bytes bytes) {
  Reader in{bytes};
  const Hello hello{in.number(), in.number(), in.flag(), in.number(), {in.number(), in.number()}};
  if (!in.ok()) return std::nullopt;
  return hello;
}

void encode(const Update& update, Buffer& buffer) {
  buffer.clear();
  Writer out{buffer};
  const Figures& f = update.figures;
  out.numbers(update.session, update.counter, update.place.generation, update.place.number,
              update.outcomes_after, update.granted, update.credit, update.unsent, f.waiting, f.leased,
              f.delayed, f.forwarding, f.consumers, f.log_bytes, f.oldest_age_us, f.bound, f.lacks_room);
  f.totals.write(out);
  out.number(update.outcomes.size());
  for (const Outcome& outcome : update.outcomes) {
    out.numbers(outcome.kind, outcome.seq.raw(), outcome.entry, outcome.subject);
    if (outcome.kind == Outcome::Kind::duplicate) out.id(outcome.first);
  }
  out.number(update.grants.size());
  for (const Grant& grant : update.grants) {
    out.numbers(grant.lease, grant.number, grant.tries);
    grant.message.write(out);
  }
}

std::optional<Update> decode_update(Bytes bytes) {
  Reader in{bytes};
  Update update;
  Figures& f = update.figures;
  in.numbers(update.session, update.counter, update.place.generation, update.place.number,
             update.outcomes_after, update.granted, update.credit, update.unsent, f.waiting, f.leased,
             f.delayed, f.forwarding, f.consumers, f.log_bytes, f.oldest_age_us);
  f.bound = in.flag();
  f.lacks_room = in.flag();
  f.totals.read(in);
  for (auto left = in.count(); left > 0 && in.ok(); --left) {
    Outcome outcome{in.choice(Outcome::Kind::full), Seq{in.number()}, in.number(), in.number()};
    if (outcome.kind == Outcome::Kind::duplicate) outcome.first = in.id();
    update.outcomes.push_back(outcome);
  }
  for (auto left = in.count(); left > 0 && in.ok(); --left)
    update.grants.push_back({in.number(), in.number(), in.number(), Message::read(in)});
  if (!in.ok()) return std::nullopt;
  return update;
}

}  // namespace boato::queue
