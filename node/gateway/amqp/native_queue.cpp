// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/native_queue.hpp"

#include "node/gateway/amqp/dead_letters.hpp"

namespace boato::gateway::amqp {
namespace {

// Empty unless the default exchange takes the dead letters.
std::string target_of(const QueueRecord& queue) {
  const std::string target = queue.arguments.dead_queue();
  return target.empty() ? target : native_name(VirtualHost::of(queue.name).scoped(target));
}

QueueOptions options_for(const QueueRecord& queue) {
  const QueueArguments& arguments = queue.arguments;
  const auto& limit = arguments.delivery_limit;
  QueueOptions options{
      .durability = queue.durable ? Durability::disk : Durability::memory,
      .tries_max = limit ? static_cast<std::uint32_t>(std::min<std::uint64_t>(*limit + 1, UINT32_MAX)) : 0,
      .dead_letter = queue.routes_dead ? std::string{dead_letters_queue} : target_of(queue),
      .depth_max = arguments.max_length.value_or(0),
      .discard = (limit || arguments.drops_head) && !arguments.dead_exchange,
      .single_consumer = arguments.single_consumer,
      .bytes_max = arguments.max_bytes.value_or(0),
      .drop_oldest = arguments.drops_head && (arguments.max_length > 0U || arguments.max_bytes > 0U)};
  if (arguments.max_priority) {
    options.priority = priority_attribute;
    options.priority_max = static_cast<std::uint8_t>(*arguments.max_priority);
  }
  return options;
}

// A native queue keeps its own lease, replicas, binding and way to overflow, and what the declaration leaves
// open.
bool satisfies(const QueueOptions& has, const QueueRecord& queue) {
  const QueueOptions wanted = options_for(queue);
  const bool same_letters = has.dead_letter == wanted.dead_letter ||
                            (!has.dead_letter.empty() && !target_of(queue).empty() &&
                             (has.dead_letter == target_of(queue) || has.dead_letter == dead_letters_queue));
  return (has.durability == Durability::disk || wanted.durability == Durability::memory) && same_letters &&
         has.depth_max == wanted.depth_max && has.bytes_max == wanted.bytes_max &&
         (wanted.tries_max == 0 || has.tries_max == wanted.tries_max) &&
         (wanted.priority.empty() || has.priority == wanted.priority) &&
         (!wanted.single_consumer || has.single_consumer);
}

// The result is true if the target did not exist.
Async<Result<bool>> prepare_dead_letters(Context& context, const QueueRecord& wanted, bool has_target) {
  if (wanted.routes_dead) {
    const auto letters = co_await open_dead_letters_queue(context);
    if (!letters) co_return letters.error();
  }
  const std::string target = target_of(wanted);
  if (target.empty() || has_target || target == native_name(wanted.name)) co_return false;
  const auto known = co_await context.calls.queues();
  if (std::ranges::count(known, target, &QueueInfo::name) > 0) co_return false;
  const QueueOptions options{.durability = options_for(wanted).durability, .tries_max = 0};
  const auto created = co_await context.calls.queue(target, options);
  if (!created && created.error().code != Errc::conflict) co_return created.error();
  co_return created.has_value();
}

}  // namespace

Async<Result<NativeQueue>> create_native(Context& context, QueueRecord wanted, bool implied,
                                         bool has_target) {
  AsyncPeer& peer = context.calls;
  const std::string name = native_name(wanted.name);
  const QueueOptions options = options_for(wanted);
  const auto with_target = co_await prepare_dead_letters(context, wanted, has_target);
  if (!with_target) co_return with_target.error();
  auto queue = co_await peer.queue(name, options);
  if (!queue && queue.error().code == Errc::conflict) {
    const auto existing = co_await peer.queue(name, std::nullopt);
    if (!existing) co_return existing.error();
    if (satisfies(existing->options(), wanted)) co_return NativeQueue{*existing, *with_target};
    if (!implied) co_return queue.error();
    const auto info = co_await peer.info(*existing);
    if (!info || info->put > 0) co_return queue.error();
    const auto removed = co_await peer.remove_queue(name);
    if (!removed) co_return removed.error();
    queue = co_await peer.queue(name, options);
  }
  if (!queue) co_return queue.error();
  co_return NativeQueue{*queue, *with_target};
}

}  // namespace boato::gateway::amqp
