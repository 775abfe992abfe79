// SPDX-License-Identifier: Apache-2.0
#include "node/engine/queues/queue_handle.hpp"

namespace boato {

QueueHandle::QueueHandle(std::shared_ptr<TopicHandle> topic, std::string name, QueueOptions options,
                         std::shared_ptr<QueuePokes> pokes)
    : topic_{std::move(topic)},
      name_{std::make_shared<const std::string>(std::move(name))},
      options_{std::move(options)},
      verdicts_{std::make_shared<VerdictBook>(
          [delivery = peer().delivery](std::function<void()> task) { delivery->post(std::move(task)); })},
      pokes_{std::move(pokes)} {}

void QueueHandle::poke() {
  if (poked_.exchange(true)) return;
  pokes_->add(topic_->tag);
  peer().waker->wake();
}

bool QueueHandle::submit(QueueRequest&& request) {
  {
    const std::lock_guard lock{mutex_};
    if (closed_) return false;
    requests_.push_back(std::move(request));
    has_requests_ = true;
  }
  poke();
  return true;
}

void QueueHandle::take_requests(std::vector<QueueRequest>& into) {
  if (!has_requests_) return;
  const std::lock_guard lock{mutex_};
  into.swap(requests_);
  has_requests_ = false;
}

std::optional<Error> QueueHandle::closed() const {
  const std::lock_guard lock{mutex_};
  return closed_;
}

Error QueueHandle::timeout_error(std::string detail) const {
  return topic_->receipts->minority().value_or(Error{Errc::timeout, std::move(detail)});
}

void QueueHandle::close(const Error& why) {
  const std::lock_guard lock{mutex_};
  if (!closed_) closed_ = why;
}

}  // namespace boato
