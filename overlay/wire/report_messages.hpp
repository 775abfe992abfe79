// SPDX-License-Identifier: Apache-2.0
// The messages with which tools collect the reports of peers. Each is the body of a DIRECT message to
// Service::reports. node/host/inspect/node_report.hpp defines the questions and the reports.
#pragma once

#include "overlay/wire/codec.hpp"

#include <cstdint>

namespace boato::wire {

// The body is the question.
struct ReportQuery {
  static constexpr Kind kind{114};
  std::uint64_t query = 0;
  static constexpr auto fields = Fields<&ReportQuery::query>{};
};

// The body is the next part of the report.
struct ReportPart {
  static constexpr Kind kind{115};
  std::uint64_t query = 0;
  std::uint64_t offset = 0, size = 0;  // of this part, and of the whole report
  static constexpr auto fields = Fields<&ReportPart::query, &ReportPart::offset, &ReportPart::size>{};
};

}  // namespace boato::wire
