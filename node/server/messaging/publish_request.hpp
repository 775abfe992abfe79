// SPDX-License-Identifier: Apache-2.0
// The fields of a `pub` request other than its payload, checked once for any number of payloads.
#pragma once

#include "node/format/item_json.hpp"
#include "node/server/hub/hub.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace boato {

// The field `name`, or else the decoded field `name`_b64.
[[nodiscard]] Result<std::string> bytes_in(const Json& request, const std::string& name);
// The last answer to a `pub` that was not accepted, and to one that was.
[[nodiscard]] Json refusal_json(const Error& error, const std::string& topic);
[[nodiscard]] Json outcome_json(const Result<Receipt>& receipt, const std::string& topic, Duration took);

class PublishRequest {
 public:
  using OnReceipt = std::function<void(const Result<Receipt>&)>;

  struct Staged {
    std::unique_ptr<PublishRequest> request;
    std::string payload;
  };

  static Result<std::unique_ptr<PublishRequest>> parse(Hub& hub, const Json& request);
  explicit PublishRequest(Hub& hub) : hub_{hub} {}
  PublishRequest(const PublishRequest&) = delete;
  PublishRequest& operator=(const PublishRequest&) = delete;

  [[nodiscard]] const std::string& topic() const { return name_; }
  [[nodiscard]] const PublishOptions& options() const { return options_; }  // they view this object
  // try_publish() then publishes these events together, instead of its payload.
  void set_staged(std::vector<Staged> events) { staged_ = std::move(events); }
  // Opens the topic if necessary. After would_block, the same payload can be tried again.
  Result<Publication> try_publish(std::string_view payload, OnReceipt on_receipt = {});

 private:
  Result<void> open();
  Result<Publication> try_once(std::string_view payload);

  Hub& hub_;
  std::string name_, key_, type_, to_, any_, members_;
  AttributeSet attributes_;
  PublishOptions options_;
  std::shared_ptr<Topic> topic_;
  std::vector<Staged> staged_;
};

}  // namespace boato
