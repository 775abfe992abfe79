// SPDX-License-Identifier: Apache-2.0
// Carries out one SUBSCRIBE or UNSUBSCRIBE. It answers when the change holds at every node, and is saved.
// Destroying it abandons the remaining steps.
#pragma once

#include "node/gateway/mqtt/session/registry.hpp"

namespace boato::gateway::mqtt {

class Subscribing : public std::enable_shared_from_this<Subscribing> {
 public:
  // `done` runs after the answer, possibly within subscribe() or unsubscribe().
  Subscribing(Broker& broker, Registry& registry, std::shared_ptr<OpenSession> session, Loop::Task done)
      : broker_{broker}, registry_{registry}, session_{std::move(session)}, done_{std::move(done)} {}

  void subscribe(const Subscribe& packet);
  void unsubscribe(const Subscribe& packet);

 private:
  using Step = void (Subscribing::*)(const Result<void>&);

  // A callback that takes the step, unless the connection has closed.
  [[nodiscard]] std::function<void(const Result<void>&)> then(Step step);
  [[nodiscard]] Reason check(const Filter& filter) const;
  void refuse_all(Reason reason);
  void on_kept_open(const Result<void>& opened);
  void on_selected(const Result<void>& selected);
  void add_filters(const Result<void>& unused);
  void save();
  void on_saved(const Result<void>& saved);
  void answer(const Result<void>& joined);

  Broker& broker_;
  Registry& registry_;
  std::shared_ptr<OpenSession> session_;
  Loop::Task done_;
  Type answer_type_ = Type::suback;
  std::uint16_t id_ = 0;
  std::vector<Filter> filters_;
  std::vector<Reason> results_;
  std::optional<std::string> where_;
  std::shared_ptr<FilterTree> selection_;
  std::vector<std::shared_ptr<void>> interests_;
  bool changes_record_ = false;
};

}  // namespace boato::gateway::mqtt
