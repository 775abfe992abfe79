// SPDX-License-Identifier: Apache-2.0
// A compacted topic as a map.
#include <boato/compaction.hpp>

#include "node/c/options.hpp"
#include "node/engine/api/key_value.hpp"
#include "node/wasm/calls/instance.hpp"

namespace boato::wasm {
namespace {

// It owns what write_key_call() refers to. Without a value, it writes a tombstone.
ApiCall<std::uint64_t> write_key(Topic topic, std::string key, std::optional<std::string> value,
                                 std::optional<std::uint64_t> expect, Duration within) {
  PublishOptions options;
  options.key = key;
  if (!value) options.attributes.push_back({tombstone_attribute, true});
  co_return co_await write_key_call(topic, value ? bytes(*value) : Bytes{}, options, expect, within);
}

}  // namespace

BOATO_EXPORT(keysOpen) void keys_open(Call call) {
  Arguments in;
  std::string name = in.text();
  if (const auto reached = check_reach(name); !reached) return answer(call, reached);
  run(call, open_keys_call(peer(), std::move(name), true, in.seconds()));
}

BOATO_EXPORT(keysGet) void keys_get(Call call) {
  Arguments in;
  const Topic& topic = object<Topic>(in.handle());
  std::string key = in.text();
  run(call, get_key_call(topic, std::move(key), in.seconds()));
}

BOATO_EXPORT(keysWrite) void keys_write(Call call) {
  Arguments in;
  const Topic& topic = object<Topic>(in.handle());
  std::string key = in.text();
  const auto options = c::delivery_options({}, in.options());
  if (!options) return fail(call, options.error());
  std::optional<std::string> value;
  if (in.flag()) value = in.text();
  run(call, write_key(topic, std::move(key), std::move(value), options->expect, in.seconds()));
}

}  // namespace boato::wasm
