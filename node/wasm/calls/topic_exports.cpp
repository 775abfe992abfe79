// SPDX-License-Identifier: Apache-2.0
// Opening topics, publishing, and reading logs.
#include "node/c/options.hpp"
#include "node/engine/api/name_calls.hpp"
#include "node/engine/api/topic.hpp"
#include "node/wasm/calls/instance.hpp"

namespace boato::wasm {

void follow_publication(Call call, Call outcome, const Result<Publication>& sent) {
  if (!sent) return fail(call, sent.error());
  instance().objects.emplace(outcome, *sent);
  answer(call);
  TopicAccess::on_outcome(*sent, [outcome](const Result<Receipt>& receipt) {
    instance().objects.erase(outcome);
    answer(outcome, receipt);
  });
}

BOATO_EXPORT(topicOpen) void topic_open(Call call) {
  Arguments in;
  std::string name = in.text();
  const auto declared = c::contract_options(in.options());
  if (!declared) return fail(call, declared.error());
  if (const auto reached = check_reach(name); !reached) return answer(call, reached);
  const Duration within = in.seconds();
  if (declared->partitions)
    return run(call, declare_partitions_call(peer(), std::move(name), *declared->partitions,
                                             declared->contract.value_or(Contract{}), within));
  run(call, open_name_call(peer(), std::move(name), declared->contract, within));
}

// It does not wait for room. Neither does topicSendAll.
BOATO_EXPORT(topicSend) void topic_send(Call call) {
  Arguments in;
  const Call outcome = in.handle();
  const Topic& topic = object<Topic>(in.handle());
  auto options = c::delivery_options({}, in.options());
  if (!options) return fail(call, options.error());
  const Bytes payload = in.message(*options);
  follow_publication(call, outcome, TopicAccess::publish(topic, payload, *options));
}

BOATO_EXPORT(topicSendAll) void topic_send_all(Call call) {
  Arguments in;
  const Call outcome = in.handle();
  const Topic& topic = object<Topic>(in.handle());
  auto options = c::delivery_options({.room_within = {}}, in.options());
  if (!options) return fail(call, options.error());
  options->ttl = in.seconds();
  std::vector<BatchEvent> events(in.size());
  for (BatchEvent& event : events) event = in.event();
  std::unique_ptr<PendingBatch> waiting;
  follow_publication(
      call, outcome,
      begin_batch(topic, events, *options, waiting).value_or(Result<Publication>{Errc::would_block}));
}

// Says why the receipt has not come.
BOATO_EXPORT(publicationState) void publication_state(Call call) {
  answer(call, TopicAccess::receipt(object<Publication>(Arguments{}.handle())));
}

BOATO_EXPORT(topicRead) void topic_read(Call call) {
  Arguments in;
  const Topic& topic = object<Topic>(in.handle());
  if (const auto error = check_one_log(topic)) return fail(call, *error);
  const std::uint64_t first = in.count();
  const std::size_t bytes_max = in.size();
  run(call, read_call(TopicAccess::handle(topic), first, bytes_max, in.seconds()));
}

BOATO_EXPORT(topicBounds) void topic_bounds(Call call) {
  Arguments in;
  const Topic& topic = object<Topic>(in.handle());
  if (const auto error = check_one_log(topic)) return fail(call, *error);
  const bool has_time = in.flag();
  const WallTime time{Duration{static_cast<Duration::rep>(in.count())}};
  run(call,
      bounds_call(TopicAccess::handle(topic), has_time ? std::optional{time} : std::nullopt, in.seconds()));
}

BOATO_EXPORT(topicWaitSubscribers) void topic_wait_subscribers(Call call) {
  Arguments in;
  const Topic& topic = object<Topic>(in.handle());
  const std::size_t count = in.size();
  run(call, wait_common_members_call(topic, count, in.seconds()));
}

}  // namespace boato::wasm
