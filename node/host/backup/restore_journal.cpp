// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/restore_journal.hpp"

#include "node/host/api/system_topics.hpp"
#include "overlay/base/text.hpp"
#include "overlay/parse/restore_topic.hpp"

namespace boato::backup {

RestoreJournal::RestoreJournal(Peer& peer, const Contents& contents) : peer_{peer} {
  std::uint64_t selection = 0;
  const auto add = [&](const Declaration& declaration) {
    selection = queue::hash_of(bytes(declaration.name), selection);
    contract_.durability = std::max(contract_.durability, declaration.contract.durability);
  };
  for (const auto& [name, topic] : contents.topics) add(topic.declaration);
  for (const auto& [name, one] : contents.queues)
    if (one.declaration) add(*one.declaration);
  contract_.note = "restore-1 " + to_hex(view(contents.digest)) + ' ' + std::to_string(selection);
}

Result<void> RestoreJournal::read() {
  const auto present = declaration_of(peer_, restore_topic);
  if (!present) return {};
  if (present->contract.note != contract_.note)
    return Error{Errc::conflict,
                 "the restore of another backup or selection is unfinished: repeat it, or give it up with "
                 "'boato topic rm " +
                     present->name + "'"};
  resumes_ = true;
  return scan_topic(peer_, *present, [&](const Item& item) {
    if (const auto* event = std::get_if<Event>(&item)) {
      complete_.emplace(event->text());
      last_number_ = event->number();
    }
    return Result<void>{};
  });
}

Result<void> RestoreJournal::begin() {
  auto opened = open_any_topic(peer_, restore_topic, contract_, stall_max);
  if (!opened) return opened.error();
  topic_ = std::move(*opened);
  return record({});
}

Result<void> RestoreJournal::record(const std::string& complete_topic) {
  const auto sent =
      topic_.publish(bytes(complete_topic), {.expect = last_number_++, .on_minority = OnMinority::wait});
  const auto receipt = sent ? sent->wait(stall_max) : sent.error();
  if (receipt) return {};
  if (receipt.error().code == Errc::expect_failed) return Error{Errc::fenced, "another restore is running"};
  return error_in(restore_topic, receipt.error());
}

Result<void> RestoreJournal::finish() {
  const auto recorded = record({});
  return recorded ? peer_.remove_topic(restore_topic) : recorded;
}

}  // namespace boato::backup
