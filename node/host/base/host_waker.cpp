// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/host_waker.hpp"

#include "node/util/file_handle.hpp"

#include <sys/eventfd.h>

namespace boato {

namespace {

class EventFlag final : public ReadyFlag {
 public:
  void raise() override { ::eventfd_write(count_.get(), 1); }
  void lower() override {
    eventfd_t one = 0;
    ::eventfd_read(count_.get(), &one);
  }
  [[nodiscard]] int descriptor() const override { return count_.get(); }

 private:
  FileHandle count_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE)};
};

}  // namespace

std::shared_ptr<ReadyFlag> HostWaker::make_flag() {
  auto flag = std::make_shared<EventFlag>();
  return flag->descriptor() < 0 ? nullptr : flag;
}

}  // namespace boato
