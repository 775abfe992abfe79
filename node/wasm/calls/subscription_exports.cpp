// SPDX-License-Identifier: Apache-2.0
// Subscriptions. JavaScript takes their items one at a time, so the others stay within the engine's limits.
#include "node/c/options.hpp"
#include "node/engine/api/group.hpp"
#include "node/engine/api/name_calls.hpp"
#include "node/wasm/calls/instance.hpp"

namespace boato::wasm {
namespace {

// NOLINTNEXTLINE(cppcoreguidelines-pro-type-static-cast-downcast): LeafWaker makes all flags
LeafFlag& flag_of(const ItemSource& source) { return static_cast<LeafFlag&>(*source.flag()); }

ItemSource& source_of(std::uint32_t handle) {
  return *SubscriptionAccess::source(object<Subscription>(handle));
}

ApiCall<Subscription> with_handle(ApiCall<Subscription> body, std::uint32_t handle) {
  auto made = co_await body;
  if (made) flag_of(*SubscriptionAccess::source(*made)).set_handle(handle);
  co_return std::move(made);
}

}  // namespace

BOATO_EXPORT(subscribe) void subscribe(Call call) {
  Arguments in;
  std::string pattern = in.text();
  auto options = c::subscribe_options(in.options());
  if (!options) return fail(call, options.error());
  if (options->commit == Commit::before)
    return fail(call, {Errc::bad_config, "commit must be after or manual"});
  run(call, with_handle(subscribe_name_call(peer(), std::move(pattern), std::move(*options), {}), call));
}

BOATO_EXPORT(groupJoin) void group_join(Call call) {
  Arguments in;
  std::string name = in.text();
  run(call, with_handle(join_group_call(peer(), std::move(name), in.seconds()), call));
}

// Without an item, the result is false if js::has_items() will announce the next one, and else true.
BOATO_EXPORT(subscriptionTake) void subscription_take(Call call) {
  ItemSource& source = source_of(Arguments{}.handle());
  const auto items = source.take_items(1);
  if (!items) return fail(call, items.error());
  if (items->empty())
    js::push_flag(flag_of(source).is_up());
  else
    push(items->front());
  js::complete(call, true);
}

// JavaScript keeps the handle until this call or subscriptionSeek has completed.
BOATO_EXPORT(subscriptionCommit) void subscription_commit(Call call) {
  Arguments in;
  ItemSource& source = source_of(in.handle());
  if (const auto marked = source.commit(std::nullopt); !marked) return fail(call, marked.error());
  run(call, source.store_commit(in.seconds()));
}

BOATO_EXPORT(subscriptionSeek) void subscription_seek(Call call) {
  Arguments in;
  ItemSource& source = source_of(in.handle());
  const auto options = c::subscribe_options(in.options());
  if (!options) return fail(call, options.error());
  run(call, source.seek(options->from, in.seconds(), std::this_thread::get_id()));
}

BOATO_EXPORT(subscriptionCancel) void subscription_cancel(Call call) {
  source_of(Arguments{}.handle()).cancel();
  answer(call);
}

}  // namespace boato::wasm
