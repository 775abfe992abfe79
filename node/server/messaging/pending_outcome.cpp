// SPDX-License-Identifier: Apache-2.0
#include "node/server/messaging/pending_outcome.hpp"

#include "node/host/api/outcomes.hpp"
#include "node/util/text.hpp"

#include <utility>

namespace boato {

std::function<void(const Result<Receipt>&)> PendingOutcome::on_receipt() {
  return [self = shared_from_this()](const Result<Receipt>& receipt) { self->on_first_answer(receipt); };
}

Json PendingOutcome::accept(Publication publication, std::string topic) {
  publication_ = std::move(publication);
  topic_ = std::move(topic);
  return accepted();
}

Json PendingOutcome::accepted() const {
  return Json{{"t", "accepted"}, {"id", to_text(publication_.id())}, {"topic", topic_}};
}

void PendingOutcome::on_first_answer(const Result<Receipt>& receipt) {
  const auto lock = hold();
  if (receipt || receipt.error().code != Errc::no_quorum) return finish(receipt);
  Json item = accepted();
  item["waiting"] = to_json(receipt.error(), "error");
  mailbox_->put(envelope(id_, to_line(item), false));
  on_outcome(publication_,
             [self = shared_from_this()](const Result<Receipt>& outcome) { self->finish(outcome); });
}

void PendingOutcome::finish(const Result<Receipt>& receipt) {
  const auto took = std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now() - began_);
  mailbox_->put(envelope(id_, to_line(format_(receipt, topic_, took)), true));
}

}  // namespace boato
