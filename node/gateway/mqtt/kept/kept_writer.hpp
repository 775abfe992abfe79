// SPDX-License-Identifier: Apache-2.0
// Publishes messages in mqtt/kept under the current epoch. The replicas check an epoch once for each group of
// events, so the messages of one loop iteration form one group.
#pragma once

#include "node/gateway/mqtt/kept/epochs.hpp"

namespace boato::gateway::mqtt {

class KeptWriter {
 public:
  using OnReceipt = std::function<void(const Result<Receipt>&)>;

  KeptWriter(Loop& loop, KeptLog& kept, Epochs& epochs) : loop_{loop}, kept_{kept}, epochs_{epochs} {}

  // `on_receipt` must keep the message alive. It runs later, on any thread. A fenced message gets the receipt
  // of a duplicate. Errors: would_block.
  [[nodiscard]] Result<void> add(const Message& message, OnReceipt on_receipt);

 private:
  struct Entry {
    const Message* message = nullptr;
    std::uint32_t epoch = 0;
    OnReceipt on_receipt;
  };
  void flush();
  [[nodiscard]] std::size_t next_group_size() const;
  [[nodiscard]] Result<void> publish(std::size_t count);

  Loop& loop_;
  KeptLog& kept_;
  Epochs& epochs_;
  std::deque<Entry> waiting_;
  std::size_t bytes_ = 0;
  Loop::Handle retry_;
};

}  // namespace boato::gateway::mqtt
