// SPDX-License-Identifier: Apache-2.0
// The functions of boato.h that do not wait, and the port at which their outcomes arrive.
#include "node/c/handles.hpp"
#include "node/c/options.hpp"

#include <sys/eventfd.h>

#include <deque>
#include <functional>
#include <mutex>
#include <type_traits>

namespace boato::c {
namespace {

struct Outcome {
  std::uint64_t tag = 0, number = 0;
  std::optional<Error> error{};
  // Makes the handle. The outcome owns its content until then.
  std::function<void*()> make_handle{};
};

class Outcomes {
 public:
  void put(Outcome outcome) {
    const std::lock_guard lock{mutex_};
    if (waiting_.empty()) ::eventfd_write(readable_.get(), 1);
    waiting_.push_back(std::move(outcome));
  }
  // Its tag is 0 if there is none.
  [[nodiscard]] Outcome take() {
    const std::lock_guard lock{mutex_};
    if (waiting_.empty()) return {};
    Outcome outcome = std::move(waiting_.front());
    waiting_.pop_front();
    if (eventfd_t count = 0; waiting_.empty()) ::eventfd_read(readable_.get(), &count);
    return outcome;
  }
  [[nodiscard]] int fd() const { return readable_.get(); }

 private:
  std::mutex mutex_;
  std::deque<Outcome> waiting_;
  FileHandle readable_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
};

// The callback of a C++ call. A value becomes a `Handle`, and a receipt becomes its number.
template <class Handle = void>
struct Reporter {
  std::shared_ptr<Outcomes> outcomes;
  std::uint64_t tag = 0;

  void operator()(const Result<void>& result) const {
    outcomes->put({tag, 0, result ? std::nullopt : std::optional{result.error()}});
  }

  template <class Value>
  void operator()(Result<Value> result) const requires(!std::is_void_v<Value>) {
    Outcome outcome{tag};
    if (!result) {
      outcome.error = result.error();
    } else if constexpr (std::is_same_v<Value, Receipt>) {
      outcome.number = result->number;
    } else {
      using Public = std::conditional_t<std::is_same_v<Handle, OwnedItem>, boato_item, Handle>;
      outcome.make_handle = [value = std::make_shared<Value>(std::move(*result))]() -> Public* {
        return new Handle{std::move(*value)};
      };
    }
    outcomes->put(std::move(outcome));
  }
};

}  // namespace
}  // namespace boato::c

using boato::Errc;
using boato::Lease;
using boato::Result;
using boato::c::fail;
using boato::c::from_milliseconds;
using boato::c::guarded;
using boato::c::on_lease;
using boato::c::or_empty;
using boato::c::OwnedItem;
using boato::c::Reporter;

struct boato_port {  // NOLINT(readability-identifier-naming): the C header names it
  std::shared_ptr<void> outcomes;

  [[nodiscard]] auto shared() const { return std::static_pointer_cast<boato::c::Outcomes>(outcomes); }
};

int boato_port_open(boato_port** port) {
  return guarded([&] {
    const auto outcomes = std::make_shared<boato::c::Outcomes>();
    if (outcomes->fd() < 0)
      return fail({Errc::too_large, "the process has run out of file descriptors (ulimit -n)"});
    *port = new boato_port{outcomes};
    return 0;
  });
}

int boato_port_fd(const boato_port* port) { return port->shared()->fd(); }

int boato_port_next(boato_port* port, uint64_t* tag, uint64_t* number, void** handle) {
  return guarded([&] {
    const boato::c::Outcome outcome = port->shared()->take();
    *tag = outcome.tag;
    *number = outcome.number;
    *handle = outcome.make_handle ? outcome.make_handle() : nullptr;
    return outcome.error ? fail(*outcome.error) : 0;
  });
}

void boato_port_free(boato_port* port) { delete port; }

int boato_topic_open_async(boato_peer* peer, const char* name, boato_options options, int64_t timeout_ms,
                           boato_port* port, uint64_t tag) {
  return guarded([&] {
    const auto declared = boato::c::contract_options(options);
    if (!declared) return fail(declared.error());
    const Reporter<boato_topic> report{port->shared(), tag};
    const boato::Duration within = from_milliseconds(timeout_ms);
    if (declared->partitions)
      peer->peer.partitioned_topic_async(or_empty(name), *declared->partitions, *declared->contract, within,
                                         report);
    else
      peer->peer.topic_async(or_empty(name), declared->contract, within, report);
    return 0;
  });
}

int boato_topic_wait_subscribers_async(boato_topic* topic, size_t count, int64_t timeout_ms, boato_port* port,
                                       uint64_t tag) {
  return guarded([&] {
    topic->topic.wait_members_async(count, from_milliseconds(timeout_ms), Reporter<>{port->shared(), tag});
    return 0;
  });
}

int boato_publication_wait_async(boato_publication* publication, int64_t timeout_ms, boato_port* port,
                                 uint64_t tag) {
  return guarded([&] {
    publication->publication.wait_async(from_milliseconds(timeout_ms), Reporter<>{port->shared(), tag});
    return 0;
  });
}

int boato_subscribe_async(boato_peer* peer, const char* pattern, boato_options options, boato_port* port,
                          uint64_t tag) {
  return guarded([&] {
    auto read = boato::c::subscribe_options(options);
    if (!read) return fail(read.error());
    peer->peer.subscribe_async(or_empty(pattern), std::move(*read), {},
                               Reporter<boato_subscription>{port->shared(), tag});
    return 0;
  });
}

int boato_queue_open_async(boato_peer* peer, const char* name, boato_options options, int64_t timeout_ms,
                           boato_port* port, uint64_t tag) {
  return guarded([&] {
    const auto read = boato::c::queue_options(options);
    if (!read) return fail(read.error());
    const auto on_opened = [report = Reporter<boato_queue>{port->shared(), tag},
                            consumers = peer->consumers](boato::Result<boato::Queue> opened) {
      report(boato::c::queue_handle(std::move(opened), consumers));
    };
    peer->peer.queue_async(or_empty(name), *read, from_milliseconds(timeout_ms), on_opened);
    return 0;
  });
}

int boato_queue_get_async(boato_queue* queue, int64_t timeout_ms, boato_port* port, uint64_t tag) {
  return guarded([&] {
    queue->queue.get_async(from_milliseconds(timeout_ms), Reporter<OwnedItem>{port->shared(), tag});
    return 0;
  });
}

int boato_ack_async(boato_item* item, boato_port* port, uint64_t tag) {
  return on_lease(item, [&](Lease& lease) {
    lease.ack(Reporter<>{port->shared(), tag});
    return Result<void>{};
  });
}

int boato_nack_async(boato_item* item, int64_t delay_ms, boato_port* port, uint64_t tag) {
  return on_lease(item, [&](Lease& lease) {
    lease.nack(from_milliseconds(delay_ms), Reporter<>{port->shared(), tag});
    return Result<void>{};
  });
}

int boato_extend_async(boato_item* item, int64_t by_ms, boato_port* port, uint64_t tag) {
  return on_lease(item, [&](Lease& lease) {
    lease.extend(from_milliseconds(by_ms), Reporter<>{port->shared(), tag});
    return Result<void>{};
  });
}

int boato_request_async(boato_peer* peer, const char* name, const boato_message* message, int64_t timeout_ms,
                        boato_port* port, uint64_t tag) {
  return guarded([&] {
    auto options = boato::c::publish_options(message);
    if (!options) return fail(options.error());
    const Reporter<OwnedItem> report{port->shared(), tag};
    return boato::c::code_of(peer->peer.request(
        or_empty(name), boato::c::view_of(message->payload),
        {.publish = std::move(*options), .within = from_milliseconds(timeout_ms)},
        [report](const boato::Event& reply) { report(Result<boato::Item>{reply}); },
        [report](const Result<void>& end) {
          if (!end) report(end);
        }));
  });
}
