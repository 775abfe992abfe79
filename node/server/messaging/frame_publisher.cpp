// SPDX-License-Identifier: Apache-2.0
#include "node/server/messaging/frame_publisher.hpp"

#include "node/host/api/outcomes.hpp"
#include "node/server/base/request_schema.hpp"
#include "node/util/json_parser.hpp"

#include <algorithm>

namespace boato {
namespace {

// Receipts come in order, unless an acknowledgement is lost. Events behind a late one are searched this
// often.
constexpr auto receipt_search_every = std::chrono::milliseconds{500};

Result<std::unique_ptr<PublishRequest>> request_of_frame(Hub& hub, std::string_view text) {
  auto request = parse_json(text, request_depth_max, request_members_max);
  if (!request) return request.error();
  if (!request->is_object()) return Error{Errc::bad_config, "the request in a frame must be a JSON object"};
  for (const std::string field : {"id", "do", "payload", "payload_b64", "more", "queue", "stage", "staged"})
    if (request->contains(field))
      return Error{Errc::bad_config, "the request in a frame cannot have the field '" + field + "'"};
  (*request)["do"] = "pub";
  if (const auto checked = check_request(*request); !checked) return checked.error();
  return PublishRequest::parse(hub, *request);
}

}  // namespace

Result<void> FramePublisher::on_frame(std::string_view frame) {
  bytes_ = frame;
  current_ = read_publish_frame(bytes_);
  if (!current_)
    return Error{Errc::bad_config,
                 "a frame must be the msgpack array [1, id, request], followed by payloads"};
  next_ = 0;
  request_ = request_of_frame(hub_, current_->request);
  publish_some();
  return {};
}

void FramePublisher::publish_some() {
  constexpr std::size_t output_bytes_max = std::size_t{2} << 20;  // each refusal takes a line
  const std::vector<std::string_view>& payloads = current_->payloads;
  Unanswered part{request_ ? (*request_)->topic() : "",
                  std::chrono::steady_clock::now() + receipt_search_every};
  part.events.reserve(std::min<std::size_t>(payloads.size() - next_, 1024));
  for (; next_ < payloads.size() && unanswered_events_ < unanswered_max && output_.size() < output_bytes_max;
       ++next_) {
    PublishRequest::OnReceipt wake;
    if (next_ + 1 == payloads.size())
      wake = [mailbox = mailbox_](const Result<Receipt>&) { mailbox->put({}); };
    auto sent = request_ ? (*request_)->try_publish(payloads[next_], std::move(wake)) : request_.error();
    if (!sent && sent.error().code == Errc::would_block) break;
    const std::int64_t id = current_->id + static_cast<std::int64_t>(next_);
    if (!sent) {
      answer(id, refusal_json(sent.error(), part.topic));
      // The next payload may be smaller. Other causes hold for the whole frame, and some take seconds to
      // find.
      if (sent.error().code != Errc::too_large) request_ = sent.error();
      continue;
    }
    extend_run(FrameKind::accepted, id, sent->id(), ReceiptLevel::accepted);
    part.events.push_back({id, std::move(*sent)});
    ++unanswered_events_;
  }
  end_run();
  if (!part.events.empty()) unanswered_.push_back(std::move(part));
  if (next_ < payloads.size()) return;
  current_.reset();
  request_ = std::unique_ptr<PublishRequest>{};  // it would keep its topic open
}

// True if every event is answered. Without `search` it stops at the first one that has no receipt.
bool FramePublisher::report_receipts(Unanswered& part, bool search) {
  bool blocked = false;
  unanswered_events_ -= std::erase_if(part.events, [&](const Accepted& event) {
    if (blocked) return false;
    auto receipt = event.publication.wait(Duration{0});
    // A missing quorum does not end the wait, because the client has a time limit of its own.
    if (!receipt && !has_outcome(event.publication)) {
      blocked = !search;
      return false;
    }
    if (!receipt) receipt = event.publication.wait(Duration{0});
    if (receipt)
      extend_run(FrameKind::receipts, event.id, receipt->id, receipt->reached, receipt->number);
    else
      answer(event.id, outcome_json(receipt, part.topic, {}));
    return true;
  });
  return part.events.empty();
}

void FramePublisher::turn() {
  while (!unanswered_.empty() && report_receipts(unanswered_.front(), false)) unanswered_.pop_front();
  const auto now = std::chrono::steady_clock::now();
  for (Unanswered& part : unanswered_) {
    if (now < part.search_at) continue;
    part.search_at = now + receipt_search_every;
    report_receipts(part, true);
  }
  std::erase_if(unanswered_, [](const Unanswered& part) { return part.events.empty(); });
  end_run();
  if (current_) publish_some();
}

void FramePublisher::extend_run(FrameKind kind, std::int64_t id, const EventId& event, ReceiptLevel level,
                                std::uint64_t number) {
  const EventId expected{run_.first.publisher, run_.first.incarnation, run_.first.seq + run_.count};
  if (kind != run_kind_ || id != run_.id + static_cast<std::int64_t>(run_.count) || event != expected ||
      level != run_.level || (run_.number && number != (*run_.number == 0 ? 0 : *run_.number + run_.count))) {
    end_run();
    run_kind_ = kind;
    run_ = {id, 0, event, level};
    if (reports_numbers_) run_.number = number;
  }
  ++run_.count;
}

void FramePublisher::end_run() {
  if (run_kind_ != FrameKind::none) FrameWriter{output_}.write_run(run_kind_, run_);
  run_kind_ = FrameKind::none;
}

void FramePublisher::answer(std::int64_t id, const Json& item) {
  end_run();
  output_ += envelope(id, to_line(item), true);
}

}  // namespace boato
