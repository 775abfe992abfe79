// SPDX-License-Identifier: Apache-2.0
#include "node/cli/store_rescue.hpp"

#include "node/format/progress.hpp"
#include "node/host/base/durable_files.hpp"
#include "node/host/config/identity_file.hpp"
#include "node/host/storage/stored_topic_name.hpp"
#include "node/store/check.hpp"
#include "node/store/rescue.hpp"
#include "node/util/text.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <utility>

namespace boato {
namespace {

bool is_there(const std::string& path) {
  struct stat facts {};
  return ::stat(path.c_str(), &facts) == 0;
}

// An order channel has no record of its own.
std::string name_of_rescued(const RescueReport& found, const std::optional<TopicId>& topic) {
  if (!topic) return "";
  const auto stored = found.records.find(*topic);
  const std::string id = to_hex(view(*topic)).substr(0, 12);
  if (stored == found.records.end()) return "topic " + id;
  return stored_topic_name(stored->second).value_or("order channel " + id);
}

Exit tell(const RescueReport& found, const std::string& old, Report& report) {
  Json unsaved = Json::array();
  for (const Unsaved& loss : found.unsaved)
    unsaved.push_back(
        {{"topic", printable(name_of_rescued(found, loss.topic))}, {"what", printable(loss.what)}});
  if (report.json()) {
    report.out.line(to_line(Json{{"t", "rescue"},
                                 {"batches", found.batches},
                                 {"events", found.events},
                                 {"bad", found.bad},
                                 {"unreadable", found.unreadable},
                                 {"no_room", found.no_room},
                                 {"refused", found.refused},
                                 {"unsaved", unsaved},
                                 {"old", old}}));
  } else {
    report.out.line(std::to_string(found.batches) + " batches copied, " + std::to_string(found.bad) +
                    " corrupt, " + std::to_string(found.unreadable) + " rows unreadable; the old store is " +
                    printable(old));
    for (const Json& loss : unsaved) {
      const std::string topic = loss.value("topic", "");
      report.out.line("not saved: " + (topic.empty() ? "" : topic + ": ") + loss.value("what", ""));
    }
    if (found.refused > 0)
      report.out.line(std::to_string(found.refused) +
                      " batches were not copied: too many events around them are missing");
    if (found.no_room > 0)
      report.out.line(std::to_string(found.no_room) +
                      " batches did not fit on the disk: the store is unchanged; free some space, and run "
                      "--rescue again");
  }
  report.out.flush();
  return found.no_room > 0 ? Exit::refused : Exit::done;
}

Result<RescueReport> copy_store(const std::string& from, const LogStoreOptions& into, Report& report) {
  const auto store = LogStore::open(into);
  if (!store) return store.error();
  RescueReport found;
  Progress progress{report, "rows scanned"};
  RowId seen = 1;
  const bool whole = rescue(from, nullptr, **store, found,
                            [&](RowId place, RowId) { progress.add(place - std::exchange(seen, place)); });
  progress.end();
  if (!whole) return Error{Errc::internal, "the new store cannot be written: " + (*store)->why()};
  StoreFacts facts;
  static_cast<void>(check_store(into.folder, nullptr, facts));
  if (facts.commits == 0 || !facts.damage.empty() || facts.bad != facts.faulty)
    return Error{Errc::internal, "the new store cannot be read back: check the disk"};
  return found;
}

// Gives `store` the name `old`, and `fresh` the name `store`.
Result<void> swap_stores(const std::string& store, const std::string& fresh, const std::string& old) {
  const auto failure = [&] {
    return Error{Errc::internal, store + " cannot be moved: " + std::strerror(errno)};
  };
  // The exchange leaves no moment without a store. Not every file system offers it.
  if (::rename(fresh.c_str(), old.c_str()) != 0) return failure();
  if (::renameat2(AT_FDCWD, old.c_str(), AT_FDCWD, store.c_str(), RENAME_EXCHANGE) == 0)
    return sync_parent(store) ? Result<void>{} : failure();
  if (::rename(old.c_str(), fresh.c_str()) != 0 || ::rename(store.c_str(), old.c_str()) != 0)
    return failure();
  if (::rename(fresh.c_str(), store.c_str()) != 0) {
    const Error error = failure();
    static_cast<void>(::rename(old.c_str(), store.c_str()));
    return error;
  }
  if (!sync_parent(store)) return failure();
  return {};
}

}  // namespace

// The new store is built beside the old one, so a rescue that fails or is interrupted changes nothing.
Exit rescue_store(const std::string& folder, Report& report) {
  std::string store = folder + "/store";
  if (!is_there(store)) return report.error(Exit::no_such, Errc::no_such, "there is no store in " + folder);
  const auto data = DataFolder::open(folder);
  if (!data) return report.error(data.error());
  if (const auto obstacle = rescue_obstacle(store))
    return report.error(Error{Errc::not_allowed, "the store " + store + " is left unchanged: " + *obstacle});
  std::error_code ignored;
  // The new store stays on the device that a symbolic link leads to.
  if (std::filesystem::is_symlink(store, ignored)) store = std::filesystem::canonical(store, ignored);
  std::string old = store + ".lost-1", fresh = store + ".rescue-XXXXXX";
  for (int n = 2; is_there(old); ++n) old = store + ".lost-" + std::to_string(n);
  const auto now = std::chrono::duration_cast<std::chrono::microseconds>(
      std::chrono::system_clock::now().time_since_epoch());
  const auto incarnation = data->next_incarnation(static_cast<std::uint64_t>(now.count()));
  if (!incarnation) return report.error(incarnation.error());
  if (::mkdtemp(fresh.data()) == nullptr)
    return report.error(Exit::fault, Errc::internal, fresh + " cannot be created: " + std::strerror(errno));
  static_cast<void>(!::truncate(reserve_path(store).c_str(), 0));  // the new store takes its own reserve
  const auto found = copy_store(store, {.folder = fresh, .fresh_incarnation = incarnation->raw()}, report);
  if (found && found->no_room > 0) {
    std::filesystem::remove_all(fresh, ignored);
    return tell(*found, store, report);
  }
  const auto swapped = found ? swap_stores(store, fresh, old) : found.error();
  if (swapped) return tell(*found, old, report);
  std::filesystem::remove_all(fresh, ignored);
  return report.error(swapped.error());
}

}  // namespace boato
