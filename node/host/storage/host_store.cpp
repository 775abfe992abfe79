// SPDX-License-Identifier: Apache-2.0
#include "node/host/storage/host_store.hpp"

#include "node/host/base/durable_files.hpp"
#include "node/host/storage/store_reads.hpp"
#include "node/store/file_system.hpp"
#include "node/util/system_fault.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

namespace boato {
namespace {

constexpr Duration disk_hangs_after = std::chrono::seconds{5};

std::optional<Error> denied_access(const std::string& folder) {
  std::vector<std::string> paths{folder};
  std::error_code error;
  for (std::filesystem::directory_iterator at{folder, error}, end; !error && at != end; at.increment(error))
    if (at->path().filename().string().starts_with("events.")) paths.push_back(at->path());
  for (const std::string& path : paths)
    if (::access(path.c_str(), R_OK | W_OK) != 0) return system_fault("the store cannot use " + path);
  return std::nullopt;
}

// Peer::start reports all of these as bad_config. The cause tells which may pass.
Error opening_failure(const std::string& folder, const Error& error) {
  if (error.code == Errc::bad_config) return error;
  if (auto denied = denied_access(folder)) return *denied;
  if (error.code == Errc::disk_full)
    return caused_by(ENOSPC, {Errc::bad_config, error.detail + "; free space on its disk"});
  if (error.code == Errc::would_block)
    return caused_by(EBUSY, {Errc::bad_config, error.detail + " by another process"});
  return caused_by(EIO, {Errc::bad_config, error.detail + "; run 'boato doctor' for repair advice"});
}

}  // namespace

Result<std::unique_ptr<DiskStore>> open_disk_store(const std::string& folder, std::uint64_t fresh_incarnation,
                                                   Inbox& inbox) {
  auto store = HostStore::open(folder, fresh_incarnation, inbox);
  if (!store) return store.error();
  return std::unique_ptr<DiskStore>{std::move(*store)};
}

Result<std::unique_ptr<HostStore>> HostStore::open(const std::string& folder, std::uint64_t fresh_incarnation,
                                                   Inbox& inbox) {
  std::unique_ptr<HostStore> made{new HostStore{folder, fresh_incarnation, inbox}};
  struct stat info {};
  const bool is_new = ::lstat(folder.c_str(), &info) != 0 && errno == ENOENT;
  if (!is_new && ::stat(folder.c_str(), &info) != 0) {
    const int cause = errno == ENOENT ? ENODEV : errno;  // a symbolic link to a volume that is not mounted
    return caused_by(cause, system_fault("the store " + folder + " cannot be reached"));
  }
  if (const auto type =
          network_file_system(is_new ? std::filesystem::path{folder}.parent_path().string() : folder))
    return Error{Errc::bad_config,
                 "the store " + folder + " is on a network file system (" + *type +
                     "), whose locks and syncs cannot be trusted: use a local disk or a block volume"};
  if (is_new) return made;
  auto opened = made->make();
  if (opened) opened = read_stored_topics(folder, made->state_);
  if (opened) return made;
  if (opened.error().code == Errc::too_large) return opened.error();  // a limit of the process
  if (opened.error().code != Errc::conflict) return opening_failure(folder, opened.error());
  made->store_.reset();
  made->state_.clear();
  made->damage_ = opened.error().detail;
  made->fail(made->damage_);
  return made;
}

Result<void> HostStore::make() {
  if (!make_folder(folder_)) return system_fault("the store " + folder_ + " cannot be created");
  auto store = Store::open({folder_, nullptr, incarnation_, {}, {}}, {},
                           [this, store = incarnation_](StoreAnswer&& answer) {
                             inbox_.post([this, store, answer = std::move(answer)] {
                               if (store == incarnation_) on_answer(answer);
                             });
                           });
  if (!store) return store.error();
  store_ = std::move(*store);
  return {};
}

Result<void> read_stored_topics(const std::string& folder, std::vector<StoredTopic>& state) {
  LogReader reader{folder, nullptr};
  const auto fail = [&](Errc why) {
    return Error{why,
                 "the store " + folder + (why == Errc::conflict ? " has corrupt rows" : " cannot be read")};
  };
  const auto logs = reader.logs();
  if (!logs) return fail(logs.error());
  std::map<LogName, const KeptLog*> logs_by_name;
  for (const KeptLog& log : *logs) logs_by_name[log.name] = &log;
  auto topics = reader.contents();
  if (!topics) return fail(topics.error());
  for (TopicContents& topic : *topics) {
    if (is_dropped(topic.path.log)) continue;
    StoredTopic& stored = state.emplace_back();
    stored.topic = topic.path.topic;
    stored.list_horizon = topic.list_horizon;
    if (const KeptLog* log = logs_by_name[topic.path.log]) {
      stored.genesis = log->meta.config;
      stored.promised = log->meta.promised;
      stored.whole = log->meta.applied;
      stored.floor = log->meta.floor();
      stored.is_rescued = log->meta.cid == rescued_configuration;
      stored.cursors = log->cursors;
    }
    // Records that do not check are none: the voter is then one that has lost what it remembered.
    stored.order_is_damaged = !topic.order;
    if (topic.order) stored.order = std::move(*topic.order);
    for (const HeldStream& stream : topic.streams)
      stored.streams.push_back({{stream.publisher, stream.incarnation},
                                stream.floor,
                                stream.held,
                                stream.above,
                                joined_ranges(stream.faulty),
                                stream.listed,
                                stream.listed_at});
  }
  return {};
}

// If this fails, the first write tries again and reports the cause.
std::optional<Incarnation> HostStore::ensure_created() {
  if (failed_ || (!store_ && !make())) return std::nullopt;
  return Incarnation{store_->view().incarnation};
}

void HostStore::fail(std::string why) {
  if (std::exchange(failed_, true)) return;
  why_ = std::move(why);
  waiting_.clear();
  if (calls_.failed) calls_.failed();
}

// The mark goes last, so a store that was moved in part counts as damaged.
Result<std::string> HostStore::set_aside(std::uint64_t fresh_incarnation) {
  namespace fs = std::filesystem;
  fail(damage_);
  store_.reset();
  incarnation_ = fresh_incarnation;
  const std::string aside = folder_ + "/damaged";
  std::error_code error;
  fs::remove(reserve_path(folder_), error);
  if (!std::exchange(is_moving_, true)) fs::remove_all(aside, error);
  bool moved = make_folder(aside);
  std::vector<fs::path> files;
  for (fs::directory_iterator at{folder_, error}, end; !error && at != end; at.increment(error))
    if (at->path().filename().string().starts_with("events.")) files.push_back(at->path());
  std::ranges::stable_partition(files, [](const fs::path& file) { return file.extension() != ".mark"; });
  for (const fs::path& file : files)
    moved = moved && std::rename(file.c_str(), (aside / file.filename()).c_str()) == 0;
  if (error || !moved || !sync_parent(aside))
    return Error{Errc::internal, "its files cannot be moved to " + aside + ": " +
                                     (error ? error.message() : std::strerror(errno))};
  failed_ = is_moving_ = false;
  why_.clear();
  damage_.clear();
  logged_counts_ = {};
  return aside;
}

void HostStore::persist(Persist batch) {
  if (failed_ || closed_) return;
  const Time now = batch.now;
  waiting_.push_back(std::move(batch));
  create(now);
  submit();
}

// Writes wait while the store cannot be created, as on a full disk.
void HostStore::create(Time now) {
  if (store_ || closed_ || waiting_.empty() || now < create_at_) return;
  create_at_ = now + std::chrono::seconds{1};
  const auto made = make();
  why_ = made ? "" : made.error().detail;
  submit();
}

StoreStatus HostStore::status() const {
  using State = StoreStatus::State;
  if (!damage_.empty()) return {State::damaged, damage_ + obstacle_};
  if (failed_) return {State::failed, why_};
  if (!store_) return {why_.empty() ? State::none : State::blocked, why_};
  const Store::View view = store_->view();
  if (!view.damage.empty()) return {State::damaged, view.damage};
  if (view.failed || view.blocked) return {view.failed ? State::failed : State::blocked, view.why};
  if (view.busy_for >= disk_hangs_after)
    return {State::blocked, "the disk of " + folder_ + " hangs: a write or sync has taken more than " +
                                std::to_string(disk_hangs_after / std::chrono::seconds{1}) + " s"};
  if (view.full)
    return {State::full, "too little free disk space for " + folder_ + ": new events are refused"};
  return {State::ok, {}};
}

std::uint64_t HostStore::file_bytes() const {
  std::uint64_t sum = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator at{folder_, error}, end; at != end; at.increment(error))
    if (const std::uintmax_t size = at->file_size(error); !error) sum += size;
  return sum;
}

std::uint64_t HostStore::data_bytes() const {
  std::error_code error;
  const std::uint64_t reserve = std::filesystem::file_size(reserve_path(folder_), error), all = file_bytes();
  return error ? all : all - std::min(all, reserve);
}

void HostStore::log_damage(const Store::View& view, HostLog& log) {
  if (damage_.empty() && !view.damage.empty())
    damage_ = "the store " + folder_ + " is damaged (" + view.damage + ')';
  const StoreCounts before = std::exchange(logged_counts_, view.counts);
  if (view.counts.quarantined > before.quarantined)
    log.write("store.quarantine",
              {.level = "error",
               .reason = "damaged rows were set aside, and are fetched from the other replicas",
               .n = view.counts.quarantined - before.quarantined});
  if (view.counts.repaired > before.repaired)
    log.write("store.repaired", {.reason = "other replicas have supplied damaged rows",
                                 .n = view.counts.repaired - before.repaired});
  if (std::bit_width(view.counts.misread) > std::bit_width(before.misread))
    log.write("store.read_failed", {.level = "warn",
                                    .reason = "a segment is kept, because some of its batches cannot be read",
                                    .n = view.counts.misread});
}

void HostStore::tick(Time now, HostLog& log) {
  using State = StoreStatus::State;
  if (closed_) return;
  create(now);
  if (store_) log_damage(store_->view(), log);
  const StoreStatus current = status();
  const State before = std::exchange(logged_, current.state);
  if (before == current.state) return;
  if (current.state == State::failed)
    log.write("store.sync_failed", {.level = "error", .reason = current.reason});
  if (current.state == State::damaged)
    log.write("store.damaged", {.level = "error", .reason = current.reason});
  if (current.state == State::blocked)
    log.write("store.blocked", {.level = "error", .reason = current.reason});
  if (current.state == State::full) log.write("store.full", {.level = "warn", .reason = current.reason});
  if (current.state == State::ok && before != State::none)
    log.write("store.recovered", {.reason = "the store accepts events again"});
}

void HostStore::submit() {
  while (!waiting_.empty() && store_ && !failed_) {
    const auto taken = store_->submit(waiting_.front());
    if (!taken && taken.error() == Errc::would_block) return;  // again after the next answer
    waiting_.pop_front();
  }
}

void HostStore::on_answer(const StoreAnswer& answer) {
  if (!store_) return;
  if (const auto* persisted = std::get_if<Persisted>(&answer)) {
    if (calls_.persisted) calls_.persisted(*persisted);
    return submit();
  }
  fail(store_->view().why);
}

void HostStore::answer_read(std::uint64_t store, Read read) {
  inbox_.post([this, store, read = std::move(read)] {
    if (!closed_ && store == incarnation_ && calls_.read) calls_.read(read);
  });
}

void HostStore::read(const ReadWish& wish) {
  const auto taken = !store_ ? Errc::closed : [&] {
    const auto done = store_->read([this, wish, store = incarnation_](LogReader& reader) {
      answer_read(store, read_store(reader, wish));
    });
    return done ? Errc{} : done.error();
  }();
  if (taken != Errc{}) answer_read(incarnation_, {wish, {.failed = true}, {}});
}

void HostStore::close() {
  closed_ = true;
  store_.reset();
  waiting_.clear();
}

}  // namespace boato
