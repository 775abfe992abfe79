// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/frame_subjects.hpp"

#include "overlay/wire/batch.hpp"
#include "overlay/wire/batch_chain.hpp"
#include "overlay/wire/batch_frames.hpp"
#include "overlay/wire/direct_message.hpp"
#include "overlay/wire/directory_messages.hpp"
#include "overlay/wire/node_messages.hpp"
#include "overlay/wire/request_messages.hpp"

namespace boato {
namespace {

void add_subject(const PeerId& subject, std::vector<PeerId>& subjects) {
  if (subjects.empty() || subjects.back() != subject) subjects.push_back(subject);
}

void add_issuers(Bytes statements, std::vector<PeerId>& subjects) {
  for (wire::StatementView statement; wire::parse_statement(statements, statement);
       statements = statements.subspan(statement.whole.size()))
    add_subject(statement.issuer, subjects);
}

void add_publisher(Bytes batch, std::vector<PeerId>& subjects) {
  if (const auto header = wire::parse_header(batch)) add_subject(header->publisher, subjects);
}

// A replica vouches for the stored events of others, whatever their publishers' grants say today.
bool needs_publishers(const PeerContext& peer, const LinkInfo& from, wire::Kind kind, Bytes envelope) {
  const auto tag = wire::topic_of_batch_frame(envelope);
  const TopicRecord* record = tag ? peer.directory.find(*tag) : nullptr;
  const bool is_stored = kind == wire::Kind::repair || kind == wire::Kind::past_give;
  return !(record && is_stored && record->had(from.peer));
}

void add_last_value(Bytes envelope, Bytes body, std::vector<PeerId>& subjects) {
  wire::Direct direct;
  wire::LastValue value;
  if (Bytes batch; wire::decode(envelope, direct) &&
                   direct.service == static_cast<std::uint8_t>(wire::Service::last_values) &&
                   wire::decode(body, value, &batch))
    add_publisher(batch, subjects);
}

}  // namespace

bool carries_members(wire::Kind kind) {
  return (kind >= wire::Kind::roster_join && kind <= wire::Kind::roster_gather) ||
         kind == wire::Kind::leaf_roster || kind == wire::Kind::vouch || kind == wire::Kind::vouched;
}

bool depends_on_rules(wire::Kind kind) {
  using wire::Kind;
  switch (kind) {
    case Kind::access_digest:
    case Kind::access_fetch:
    case Kind::access_rules:
    case Kind::access_query:
    case Kind::access_scope:
    case Kind::access_verdict:
    case Kind::circuit_open:
    case Kind::circuit_data:
    case Kind::circuit_close:
    case Kind::circuit_credit:
    case Kind::carrier_ack:
    case Kind::path_query:
    case Kind::path_answer:
    case Kind::dial_back:
    case Kind::punch:
    case Kind::link_move:
    case Kind::link_moved: return false;
    default: return kind > Kind::probe_result;  // The kinds of membership come first.
  }
}

void find_frame_subjects(const PeerContext& peer, const LinkInfo& from, const Frame& frame,
                         std::vector<PeerId>& subjects) {
  using wire::Kind;
  subjects.assign(1, from.peer);
  wire::Cursor in{frame.bytes};
  Kind kind{};
  std::uint32_t fields = 0;
  if (!wire::open_frame(in, kind, fields)) return;
  for (; fields > 0; --fields)
    if (!in.skip(1)) return;
  const Bytes body = frame.body && !frame.whole ? frame.body.bytes() : in.rest();
  if (kind == Kind::cast || kind == Kind::cast_to || kind == Kind::repair) {
    if (needs_publishers(peer, from, kind, frame.bytes)) add_publisher(body, subjects);
  } else if (kind == Kind::past_give) {
    if (needs_publishers(peer, from, kind, frame.bytes))
      for (const Bytes batch : wire::split_batches(body)) add_publisher(batch, subjects);
  } else if (kind == Kind::direct) {
    add_last_value(frame.bytes, body, subjects);
  } else if (carries_members(kind)) {
    add_issuers(body, subjects);
  } else if (wire::TopicPush topic; wire::decode(frame.bytes, topic)) {
    add_issuers(topic.statements, subjects);
  } else if (wire::NodePush nodes; wire::decode(frame.bytes, nodes)) {
    add_issuers(nodes.statements, subjects);
  } else if (wire::VoteReply reply; wire::decode(frame.bytes, reply)) {
    add_issuers(reply.accepted, subjects);
  }
}

}  // namespace boato
