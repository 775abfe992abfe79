// SPDX-License-Identifier: Apache-2.0
#include <boato/compaction.hpp>
#include <boato/transfer.hpp>

#include "node/host/api/administration.hpp"
#include "node/host/api/history_scan.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/api/topic_transfer.hpp"
#include "node/host/base/clock.hpp"
#include "node/host/storage/topic_file.hpp"
#include "node/util/units.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/event_topic.hpp"
#include "overlay/wire/origin.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace boato {
namespace {

using Clock = std::chrono::steady_clock;
constexpr std::string_view origin_name = wire::origin_attribute, time_name = "$time";
constexpr std::size_t unconfirmed_max = 1000;

std::string origin_of(const wire::BatchView& batch, std::uint64_t seq) {
  return to_text(batch.publisher) + ':' + std::to_string(batch.incarnation.raw()) + ':' + std::to_string(seq);
}

std::optional<TopicFileHead> head_of(Peer& peer, std::string_view topic) {
  const auto head = PeerAccess::impl(peer).common->inbox.call([&]() -> std::optional<TopicFileHead> {
    const PeerCore& core = PeerAccess::impl(peer).host->core();
    if (const TopicRecord* prefix = core.domains().prefix_of(topic))
      return TopicFileHead{core.self().network, prefix->id, std::string{topic},
                           Contract{.domain = prefix->name}};
    const TopicRecord* record = core.directory().find(topic);
    if (!record) return std::nullopt;
    return TopicFileHead{core.self().network, record->id, record->name, record->contract};
  });
  return head ? *head : std::nullopt;
}

// Reads all of a file before any of it is published.
Result<TopicFileHead> check_export(const InputFile& file) {
  auto head = read_topic_file(file, [&](const wire::BatchView& batch) -> Result<void> {
    wire::EventCursor events{batch.events};
    for (wire::EventView event; events.next(event);) {
      PublishOptions options;
      wire::EventExt ext;
      if (!wire::decode_attributes(event.attributes, options.attributes) || !wire::decode_ext(event.ext, ext))
        return Error{Errc::bad_config, file.name + " contains an event with malformed attributes"};
    }
    return {};
  });
  if (!head) return Error{head.error().code, head.error().detail + "; nothing was published"};
  return head;
}

Result<Transfer> write_export(Peer& peer, std::string_view topic, const std::string& file, Duration within,
                              bool from_minority) {
  auto output = OutputFile::open(TransferKind::topic, file);
  const auto done =
      output ? export_topic_to(peer, topic, output->sink(), within, from_minority) : output.error();
  if (!done) return done.error();
  const auto other_name = output->commit(done->is_complete);
  if (!other_name) return other_name.error();
  return done->counts;
}

}  // namespace

Result<TopicExport> export_topic_to(Peer& peer, std::string_view topic, ByteSink sink, Duration within,
                                    bool from_minority) {
  const auto head = head_of(peer, topic);
  if (!head)
    return Error{Errc::no_such, "there is no topic " + std::string{topic} + "; 'boato topic ls' lists them"};
  if (const std::string& domain = head->contract.domain; !domain.empty())
    return Error{Errc::not_allowed, std::string{topic} + " belongs to the domain " + domain + ": export " +
                                        domain + ", which has the events of all its topics"};
  if (is_compacted(head->contract))
    return Error{
        Errc::not_allowed,
        std::string{topic} + " is compacted, so its events have lost their signatures: use 'boato backup'"};
  Transfer done;
  if (head->contract.durability == Durability::disk) {
    const auto replicas = poll_replicas(peer, topic);
    if (!replicas) return replicas.error();
    if (std::ranges::none_of(*replicas, is_intact))
      return Error{Errc::no_quorum, "no replica of " + std::string{topic} + " is reachable"};
    done.minority = !has_quorum(*replicas);
    if (done.minority && !from_minority)
      return Error{Errc::no_quorum, "no quorum of the replicas of " + std::string{topic} +
                                        " is reachable, so the file could lack acknowledged events: "
                                        "--from-minority exports what the others have"};
  }
  TopicFileWriter writer{std::move(sink), *head};
  bool is_complete = !done.minority;
  std::map<std::pair<PeerId, std::uint64_t>, std::uint64_t> written;  // last number of each stream
  const auto read =
      scan_history(peer, topic, {.until = Clock::now() + bounded(within), .from_minority = done.minority},
                   [&](const Item& item) -> Result<void> {
                     if (const Gap* gap = std::get_if<Gap>(&item)) done.missing += gap->last - gap->first + 1;
                     is_complete = is_complete && count_unreadable(item) == 0;
                     const Event* event = std::get_if<Event>(&item);
                     if (!event) return {};
                     ++done.events;
                     const SharedBatch& batch = *EventAccess::batch(*event);
                     std::uint64_t& upto = written[{batch.publisher, batch.incarnation}];
                     if (event->id().seq <= upto) return {};
                     upto = batch.first + batch.events.size() - 1;
                     return writer.add(batch.bytes.bytes());
                   });
  if (!read) return read.error();
  if (const auto finished = writer.finish(); !finished) return finished.error();
  return TopicExport{done, is_complete};
}

Result<Transfer> export_topic(Peer& peer, std::string_view topic, const std::string& file, Duration within) {
  return write_export(peer, topic, file, within, false);
}

Result<Transfer> rescue_topic(Peer& peer, std::string_view topic, const std::string& file, Duration within) {
  return write_export(peer, topic, file, within, true);
}

Result<Transfer> import_topic(Peer& peer, const std::string& file, std::string_view name, Duration within) {
  const auto input = InputFile::open(TransferKind::topic, file);
  return input ? import_topic_from(peer, *input, name, within, [] { return true; }) : input.error();
}

Result<Transfer> import_topic_from(Peer& peer, const InputFile& file, std::string_view name, Duration within,
                                   const std::function<bool()>& goes_on) {
  const auto until = Clock::now() + bounded(within);
  const auto from = check_export(file);
  if (!from) return from.error();
  const std::string to{name.empty() ? std::string_view{from->name} : name};
  auto topic = peer.topic(to, head_of(peer, to) ? std::nullopt : std::optional{from->contract});
  if (!topic) return topic.error();
  if (wire::is_unsigned(from->contract) && !wire::is_unsigned(topic->contract()))
    return Error{Errc::conflict, file.name + " has unsigned events, and " + to +
                                     " is signed: import it into an unsigned or a new topic"};

  // What an earlier try has brought here is not brought again.
  std::set<std::string, std::less<>> here;
  if (topic->contract().durability == Durability::disk) {
    const auto read = scan_history(peer, to, {.until = until}, [&](const Item& item) {
      const Event* event = std::get_if<Event>(&item);
      const Value* origin = event ? event->find(origin_name) : nullptr;
      if (origin && std::holds_alternative<std::string_view>(*origin))
        here.emplace(std::get<std::string_view>(*origin));
      return Result<void>{};
    });
    if (!read) return read.error();
  }

  // Events of other topics of the domain go back to them.
  std::map<std::string, Topic, std::less<>> others;
  const auto topic_for = [&](const wire::EventView& event) -> Result<Topic*> {
    const std::string_view own = wire::topic_of(event).name;
    if (own.empty()) return &*topic;
    if (const auto known = others.find(own); known != others.end()) return &known->second;
    Contract of_domain;
    of_domain.domain = to;
    auto opened = peer.topic(own, of_domain);
    if (!opened) return opened.error();
    return &others.emplace(own, std::move(*opened)).first->second;
  };

  Transfer done;
  std::vector<Publication> unconfirmed;
  const auto confirm = [&]() -> Result<void> {
    for (const Publication& sent : std::exchange(unconfirmed, {}))
      if (const auto receipt = sent.wait(std::chrono::duration_cast<Duration>(until - Clock::now()));
          !receipt)
        return receipt.error();
    return {};
  };
  const auto published = read_topic_file(file, [&](const wire::BatchView& batch) -> Result<void> {
    if (!goes_on()) return Error{Errc::closed, "the transfer was cancelled"};
    if (batch.is_unsigned() && !wire::is_unsigned(from->contract))
      return Error{Errc::bad_config, file.name + " was changed during the import"};
    wire::EventCursor events{batch.events};
    wire::EventView event;
    for (std::uint64_t seq = batch.first.raw(); events.next(event); ++seq) {
      const std::string origin = origin_of(batch, seq);
      if (here.contains(origin)) {
        ++done.duplicate;
        continue;
      }
      if (event.expiry_us != 0 && event.expiry_us <= wall_now_us()) continue;
      PublishOptions options;
      wire::EventExt ext;
      if (!wire::decode_attributes(event.attributes, options.attributes) || !wire::decode_ext(event.ext, ext))
        return Error{Errc::bad_config, file.name + " was changed during the import"};
      std::erase_if(options.attributes,
                    [](const Attribute& a) { return a.name == origin_name || a.name == time_name; });
      options.attributes.push_back({origin_name, std::string_view{origin}});
      options.attributes.push_back({time_name, static_cast<std::int64_t>(event.time_us)});
      options.key = text(ext.key);
      options.content_type = ext.content_type;
      const bool for_some = (event.flags & wire::event_for_some) != 0;
      const auto into = topic_for(event);
      if (!into) return into.error();
      auto sent = TopicAccess::publish_to(**into, event.payload, options, for_some ? ext.target : Bytes{},
                                          publish_waits());
      if (!sent) return sent.error();
      unconfirmed.push_back(std::move(*sent));
      ++done.events;
      if (unconfirmed.size() < unconfirmed_max) continue;
      if (const auto confirmed = confirm(); !confirmed) return confirmed.error();
    }
    return {};
  });
  if (!published) return published.error();
  if (const auto confirmed = confirm(); !confirmed) return confirmed.error();
  return done;
}

}  // namespace boato
