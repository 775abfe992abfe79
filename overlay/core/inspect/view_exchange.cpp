// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/inspect/view_exchange.hpp"

#include <string>

namespace boato {
namespace {

constexpr Duration view_dial_timeout = std::chrono::seconds{5};
constexpr std::size_t view_name_max = 64;

}  // namespace

bool ViewExchange::request(Time now, const PeerId& peer, const wire::AddressList& addresses,
                           std::uint32_t token, const ViewQuestion& question) {
  if (const LinkInfo* link = peer_.links.find(peer)) {
    send(link->id, token, question);
    return false;
  }
  const TopicState* topic = addresses.empty() ? topics_.find(question.topic) : nullptr;
  DialWish wish{peer, topic ? peer_.addresses_of(*topic, peer) : addresses};
  wish.relayable = true;  // a peer without addresses is searched for among the relays
  requests_.push_back({peer, token, question, now + view_dial_timeout});
  peer_.fx.dial(wish);
  return true;
}

void ViewExchange::send(LinkId to, std::uint32_t token, const ViewQuestion& question) {
  peer_.fx.send(to, Flow::control,
                wire::ViewAsk{token, question.topic, question.stream.publisher, question.stream.incarnation,
                              question.seq.raw()});
}

void ViewExchange::on_link_up(const LinkInfo& link) {
  std::erase_if(requests_, [&](const Request& request) {
    if (request.peer == link.peer) send(link.id, request.token, request.question);
    return request.peer == link.peer;
  });
}

void ViewExchange::expire_requests(Time now) {
  std::erase_if(requests_, [&](const Request& request) { return request.until <= now; });
}

void ViewExchange::on(const LinkInfo& from, const wire::ViewAsk& message) {
  const PeerView& view =
      inspector_.own_view({message.topic, {message.publisher, message.incarnation}, Seq{message.seq}});
  wire::ViewTell answer;
  answer.token = message.token;
  answer.name = view.name;
  answer.topics = view.topics;
  answer.passive = view.passive;
  for (const PeerView::Link& link : view.links) {
    if (answer.links.full()) break;
    answer.links.push_back(
        {link.peer, link.roles, static_cast<std::uint32_t>(link.rtt.count()), link.addresses});
  }
  answer.way = view.way;
  answer.from = view.from;
  answer.hops = view.hops;
  for (const StreamHead& head : view.streams)
    answer.streams.push_back({head.stream.publisher, head.stream.incarnation, head.newest.raw(),
                              head.first.raw(), head.held.raw()});
  answer.configuration = view.configuration;
  answer.kept = view.kept;
  answer.behind = view.behind;
  if (view.fate != wire::ViewFate::none)
    answer.outcome.push_back({view.fate, static_cast<std::uint32_t>(view.waits.what), view.waits.of.publisher,
                              view.waits.of.incarnation, view.waits.awaited.raw(), view.waits.number});
  peer_.fx.send(from.id, Flow::control, answer);
}

void ViewExchange::on(const LinkInfo& from, const wire::ViewTell& message) {
  if (answers_.size() >= peer_.config.views_max) return peer_.fx.drop(DropReason::views_full, {}, from.peer);
  PeerView view;
  view.peer = from.peer;
  view.token = message.token;
  view.name = std::string{message.name.substr(0, view_name_max)};
  view.topics = message.topics;
  view.passive = message.passive;
  for (const wire::ViewLink& link : message.links)
    view.links.push_back({link.peer, link.roles, Duration{link.rtt_us}, link.addresses});
  view.way = message.way;
  view.from = message.from;
  view.hops = message.hops;
  for (const wire::ViewStream& stream : message.streams)
    view.streams.push_back(
        {{stream.publisher, stream.incarnation}, Seq{stream.newest}, Seq{stream.first}, Seq{stream.held}});
  view.configuration = message.configuration;
  view.kept = message.kept;
  view.behind = message.behind;
  for (const wire::ViewOutcome& outcome : message.outcome) {
    if (outcome.fate > wire::ViewFate::passed) break;
    if (outcome.waits_for > static_cast<std::uint32_t>(WaitsFor::quorum)) break;
    view.fate = outcome.fate;
    view.waits.what = static_cast<WaitsFor>(outcome.waits_for);
    view.waits.of = {outcome.publisher, outcome.incarnation};
    view.waits.awaited = Seq{outcome.seq};
    view.waits.number = outcome.number;
  }
  answers_.push_back(std::move(view));
}

}  // namespace boato
