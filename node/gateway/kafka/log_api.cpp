// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/log_api.hpp"

#include "node/gateway/kafka/offsets_log.hpp"

namespace boato::gateway::kafka {

// Collects one result for each partition of a request.
template <class T>
class Gathering {
 public:
  Gathering(std::size_t count, std::function<void(const std::vector<T>&)> done)
      : results_(count), missing_{count}, done_{std::move(done)} {
    if (count == 0) done_(results_);
  }
  void set(std::size_t index, const T& result) {
    results_[index] = result;
    if (--missing_ == 0) done_(results_);
  }

 private:
  std::vector<T> results_;
  std::size_t missing_;
  std::function<void(const std::vector<T>&)> done_;
};

namespace {

bool is_offsets_log(const PartitionName& name, const User& user) {
  return name.topic == offsets_topic && name.index == 0 && user.may_read(name.topic);
}

std::string list_offsets_response(const Call& call, const ListOffsetsRequest& request,
                                  const std::vector<TimedOffset>& results) {
  Writer out;
  out.throttle(call.since(2)).by_topic(request.parts, [&](std::size_t i) {
    const TimedOffset& found = results[i];
    out.code(found.code);
    if (call.since(1))
      out.int64(found.time).int64(found.offset);
    else if (found.offset >= 0)
      out.count(1).int64(found.offset);
    else
      out.count(0);
    if (call.since(4)) out.int32(-1);  // leader epoch
  });
  return out.take();
}

}  // namespace

LogApi::LogApi(Context& context, const BatchLimits& limits, const TopicSettings& settings,
               const GroupStore& groups)
    : context_{context},
      settings_{settings},
      groups_{groups},
      limits_{limits},
      fetch_bytes_max_{context.settings.number("gateway.client_bytes_max")},
      sweeps_{context.loop.every(std::chrono::seconds{2}, [this] { sweep(); })} {
  budget_->bytes_max = context.settings.number("gateway.memory_max") / 4;
}

Result<std::shared_ptr<Partition>, Code> LogApi::partition(const PartitionName& name, bool allowed) {
  if (!allowed) return Code::topic_authorization_failed;
  if (!is_legal_topic(name.topic) || name.index < 0 || name.index >= partitions_max)
    return Code::unknown_topic_or_partition;
  auto& partition = partitions_[{std::string{name.topic}, name.index}];
  if (!partition)
    partition = std::make_shared<Partition>(
        context_.loop, std::make_shared<PartitionLog>(context_.calls, name.topic, name.index), limits_,
        budget_);
  return partition;
}

void LogApi::produce(const CallPtr& call, const ProduceRequest& request, std::uint64_t roster) {
  ++producing_;
  const auto results = std::make_shared<Gathering<Appended>>(
      request.parts.size(), [this, call, &request](const auto& all) { answer_produce(*call, request, all); });
  for (std::size_t i = 0; i < request.parts.size(); ++i) {
    const ProduceRequest::Part& part = request.parts[i];
    const auto target = partition(part, call->client->user().may_write(part.topic));
    if (request.acks < -1 || request.acks > 1)
      results->set(i, {{Code::invalid_required_acks}});
    else if (request.transactional)
      results->set(i, {{Code::transactional_id_authorization_failed, "transactions are not offered"}});
    else if (!target)
      results->set(i, {{target.error()}});
    else if (part.records.size() > settings_.batch_bytes_max(part.topic))
      results->set(i, {{Code::message_too_large, "the batch is larger than max.message.bytes"}});
    else
      (*target)->append({part.records, {call->connection, roster}},
                        [results, i](const Appended& result) { results->set(i, result); });
  }
}

void LogApi::answer_produce(const Call& call, const ProduceRequest& request,
                            const std::vector<Appended>& results) {
  --producing_;
  Writer out;
  out.by_topic(request.parts, [&](std::size_t i) {
    const Appended& result = results[i];
    const bool refused = result.refusal.code != Code::none;
    context_.counts.messages_in += static_cast<std::uint64_t>(result.stored);
    if (refused && request.acks == 0) {
      // Closing is the only way to tell this producer.
      context_.counts.drops["refused"] +=
          static_cast<std::uint64_t>(std::max(result.count - result.stored, 1));
      call.client->close("a batch with acks=0 for " + std::string{request.parts[i].topic.substr(0, 255)} +
                         " was refused with error " + std::to_string(static_cast<int>(result.refusal.code)));
    }
    out.code(result.refusal.code).int64(refused ? -1 : result.offset);
    if (call.since(2)) out.int64(-1);  // log append time
    if (call.since(5)) out.int64(-1);  // log start offset
    if (call.since(8)) out.count(0).string_or_null(result.refusal.detail);
  });
  call.answer(request.acks == 0 ? std::string{} : out.throttle(call.since(1)).take());
}

void LogApi::init_producer_id(const CallPtr& call, const InitProducerIdRequest& request) {
  Writer out;
  out.throttle(true);
  if (request.transactional)
    out.code(Code::transactional_id_authorization_failed).int64(-1).int16(-1);
  else
    out.code(Code::none).int64(new_producer_id()).int16(0);
  call->answer(out.take());
}

void LogApi::fetch(const CallPtr& call, const FetchRequest& request) {
  if (request.session != 0)
    return call->answer(
        Writer{}.throttle(true).code(Code::fetch_session_id_not_found).int32(0).count(0).take());
  const auto fetch =
      std::make_shared<Fetch>(call, request, fetch_bytes_max_, [this, key = call.get()](std::size_t records) {
        context_.counts.messages_out += records;
        fetches_.erase(key);
      });
  fetches_[call.get()] = fetch;
  for (const FetchRequest::Part& part : request.parts) {
    const User& user = call->client->user();
    if (!call->since(4))  // older versions cannot carry record format 2
      fetch->add(Code::unsupported_version);
    else if (is_offsets_log(part, user))
      fetch->add(
          read_offsets_log(groups_, user, part.offset, static_cast<std::size_t>(std::max(part.bytes_max, 0))),
          offsets_log_end(groups_));
    else if (user.may_read(part.topic) && part.offset < settings_.start(part))
      fetch->add(Code::offset_out_of_range);
    else
      fetch->add(partition(part, user.may_read(part.topic)));
  }
  fetch->start(context_.loop);
}

struct LogApi::OffsetSearch {
  CallPtr call;
  const ListOffsetsRequest& request;
  Gathering<TimedOffset> results;
  std::size_t started = 0;
};

// One request takes only a few of the reads that may run at once.
void LogApi::list_offsets(const CallPtr& call, const ListOffsetsRequest& request) {
  constexpr int searches_at_once = 8;
  const auto answer = [call, &request](const auto& all) {
    call->answer(list_offsets_response(*call, request, all));
  };
  const auto search =
      std::make_shared<OffsetSearch>(OffsetSearch{call, request, {request.parts.size(), answer}});
  for (int i = 0; i < searches_at_once; ++i) search_next(search);
}

void LogApi::search_next(const std::shared_ptr<OffsetSearch>& search) {
  const Client& client = *search->call->client;
  while (search->started < search->request.parts.size() && !client.closed()) {
    const std::size_t i = search->started++;
    const ListOffsetsRequest::Part& part = search->request.parts[i];
    if (is_offsets_log(part, client.user())) {
      search->results.set(i, {Code::none, part.time == TimeIndex::latest ? offsets_log_end(groups_) : 0});
      continue;
    }
    const auto source = partition(part, client.user().may_read(part.topic));
    if (source)
      return (*source)->find(part.time, settings_.start(part), [this, search, i](const TimedOffset& found) {
        search->results.set(i, found);
        search_next(search);
      });
    search->results.set(i, {source.error()});
  }
}

void LogApi::sweep() {
  std::erase_if(fetches_, [](const auto& entry) { return entry.first->client->closed(); });
  std::erase_if(partitions_,
                [](const auto& entry) { return entry.second->sweep() && entry.second.use_count() == 1; });
}

}  // namespace boato::gateway::kafka
