// SPDX-License-Identifier: Apache-2.0
// The functions of boato.h that take or return several messages.
#include "node/c/handles.hpp"
#include "node/c/options.hpp"
#include "node/engine/publish/lone_events.hpp"

namespace boato::c {
namespace {

class OwnedPage : public boato_page {
 public:
  explicit OwnedPage(const LogPage& page) : boato_page{nullptr, 0, page.next, page.end ? 1 : 0} {
    for (const Gap& gap : page.gaps) pointers_.push_back(&owned_.emplace_back(Item{gap}));
    for (const Event& event : page.events) pointers_.push_back(&owned_.emplace_back(Item{event}));
    items = pointers_.data();
    count = pointers_.size();
  }

 private:
  std::deque<OwnedItem> owned_;
  std::vector<const boato_item*> pointers_;
};

}  // namespace
}  // namespace boato::c

int boato_try_publish_many(boato_topic* topic, const void* data, const uint32_t* sizes, size_t count,
                           size_t* accepted, boato_publication** publication) {
  using namespace boato::c;
  *accepted = 0;
  return guarded([&] {
    std::vector<boato::Publication> many;
    many.reserve(count);
    const boato::PublishOptions plain;
    const auto* at = static_cast<const std::byte*>(data);
    int code = 0;
    for (const std::uint32_t size : std::span{sizes, count}) {
      if (count > 1) boato::LoneEvents::of_this_thread().expect_more();
      auto sent = topic->topic.try_publish({std::exchange(at, at + size), size}, plain);
      if (!sent) {
        code = fail(sent.error());
        break;
      }
      many.push_back(std::move(*sent));
    }
    *accepted = many.size();
    if (publication != nullptr && !many.empty()) {
      *publication = new boato_publication{many.back()};
      (*publication)->many = std::move(many);
    }
    return code;
  });
}

int boato_publication_at(const boato_publication* many, size_t index, boato_publication** publication) {
  using namespace boato::c;
  return guarded([&] {
    if (index >= many->many.size()) return fail({boato::Errc::no_such, "no accepted payload has that index"});
    *publication = new boato_publication{many->many[index]};
    return 0;
  });
}

int boato_publish_all(boato_topic* topic, const boato_message* messages, size_t count, boato_options options,
                      int64_t timeout_ms, boato_publication** publication) {
  using namespace boato::c;
  return guarded([&] {
    auto common = delivery_options({.room_within = from_milliseconds(timeout_ms)}, options);
    if (!common) return fail(common.error());
    std::vector<boato::BatchEvent> events;
    for (const boato_message* message = messages; events.size() < count;) {
      auto own = publish_options(message);
      if (!own) return fail(own.error());
      if (std::exchange(common->ttl, own->ttl) != own->ttl && !events.empty())
        return fail({boato::Errc::bad_config, "the messages of one publish_all need the same time to live"});
      events.push_back({view_of(message->payload), own->key, own->content_type, std::move(own->attributes)});
      // The caller's struct may be that of a later release.
      message =
          reinterpret_cast<const boato_message*>(reinterpret_cast<const char*>(message) + message->size);
    }
    return hand_out<boato_publication>(topic->topic.publish_all(events, *common), publication);
  });
}

int boato_read(boato_topic* topic, uint64_t first, size_t bytes_max, int64_t timeout_ms, boato_page** page) {
  using namespace boato::c;
  return guarded([&] {
    return hand_out<OwnedPage>(topic->topic.read(first, bytes_max, from_milliseconds(timeout_ms)), page);
  });
}

void boato_page_free(boato_page* page) { delete static_cast<boato::c::OwnedPage*>(page); }

int boato_bounds(boato_topic* topic, int64_t time_us, int64_t timeout_ms, boato_log_bounds* bounds) {
  using namespace boato::c;
  return guarded([&] {
    std::optional<boato::WallTime> time;
    if (time_us != 0) time.emplace(boato::Duration{time_us});
    const auto found = topic->topic.bounds(time, from_milliseconds(timeout_ms));
    if (!found) return fail(found.error());
    *bounds = {found->first, found->last, found->checkpoint, found->at_time};
    return 0;
  });
}

int boato_request_all(boato_peer* peer, const char* name, const boato_message* message, size_t replies,
                      int64_t timeout_ms, boato_page** page) {
  using namespace boato::c;
  return guarded([&] {
    auto options = publish_options(message);
    if (!options) return fail(options.error());
    auto events =
        peer->peer.request(or_empty(name), view_of(message->payload),
                           {std::move(*options), replies == 0 ? boato::RequestOptions::all : replies,
                            from_milliseconds(timeout_ms)});
    if (!events) return fail(events.error());
    return hand_out<OwnedPage, boato::LogPage>(boato::LogPage{std::move(*events)}, page);
  });
}
