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

}  // namespace

LogApi::LogApi(Context& context, const BatchLimits& limits, TopicSettings& settings, const GroupStore& groups,
               const TopicIds& ids, ReplicaWatch& replicas)
    : context_{context},
      settings_{settings},
      groups_{groups},
      ids_{ids},
      replicas_{replicas},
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
        context_.loop, std::make_shared<PartitionLog>(context_.calls, name.topic, name.index), replicas_,
        settings_, limits_, budget_);
  return partition;
}

void LogApi::produce(const CallPtr& call, const ProduceRequest& request, std::uint64_t roster) {
  ++producing_;
  const auto results = std::make_shared<Gathering<Appended>>(
      request.parts.size(), [this, call, &request](const auto& all) { answer_produce(*call, request, all); });
  for (std::size_t i = 0; i < request.parts.size(); ++i) {
    const ProduceRequest::Part& part = request.parts[i];
    const auto target = partition(part, call->client->user().may_write(part.topic));
    AppendRules rules = settings_.append_rules(part.topic);
    if (request.acks != -1) rules.replicas_min = 1;
    if (request.acks < -1 || request.acks > 1)
      results->set(i, {{Code::invalid_required_acks}});
    else if (request.transactional)
      results->set(i, {{Code::transactional_id_authorization_failed, "transactions are not offered"}});
    else if (!target)
      results->set(i, {{target.error()}});
    else
      (*target)->append({part.records, {call->connection, roster}, rules},
                        [this, results, i, &part, log = target->get()](Appended result) {
                          if (result.stored > 0)
                            result.log_start = std::max(settings_.start(part), log->first());
                          results->set(i, result);
                        });
  }
}

void LogApi::answer_produce(const Call& call, const ProduceRequest& request,
                            const std::vector<Appended>& results) {
  --producing_;
  for (std::size_t i = 0; i < results.size(); ++i) {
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
  }
  call.answer(request.acks == 0 ? std::string{} : produce_response(call.header, request, results));
  if (std::ranges::any_of(results, &Appended::must_reconnect)) call.client->close();
}

void LogApi::init_producer_id(const CallPtr& call, const InitProducerIdRequest& request) {
  const Code code = request.transactional ? Code::transactional_id_authorization_failed : Code::none;
  call->answer(init_producer_id_response(call->header, code, request.transactional ? -1 : new_producer_id()));
}

void LogApi::fetch(const CallPtr& call, const FetchRequest& request) {
  if (request.incremental)
    return call->answer(fetch_response(call->header, Code::fetch_session_id_not_found, request, {}));
  const auto fetch =
      std::make_shared<Fetch>(call, request, fetch_bytes_max_, [this, key = call.get()](std::size_t records) {
        context_.counts.messages_out += records;
        fetches_.erase(key);
      });
  fetches_[call.get()] = fetch;
  for (FetchRequest::Part part : request.parts) {
    const std::string name = request.by_id ? ids_.name_of(part.topic) : std::string{part.topic};
    part.topic = name;
    const User& user = call->client->user();
    if (!call->since(4))  // older versions cannot carry record format 2
      fetch->add(Code::unsupported_version);
    else if (request.by_id && name.empty())
      fetch->add(Code::unknown_topic_id);
    else if (!user.may_read(name))
      fetch->add(Code::topic_authorization_failed);
    else if (is_offsets_log(part, user))
      fetch->add(
          read_offsets_log(groups_, user, part.offset, static_cast<std::size_t>(std::max(part.bytes_max, 0))),
          offsets_log_end(groups_));
    else if (part.offset < settings_.start(part))
      fetch->add(Code::offset_out_of_range, settings_.start(part));
    else
      fetch->add(partition(part, true), settings_.start(part));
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
    call->answer(list_offsets_response(call->header, request, all));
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
