// SPDX-License-Identifier: Apache-2.0
#include "node/host/storage/host_store.hpp"

#include "node/host/base/durable_files.hpp"
#include "node/host/storage/store_reads.hpp"

#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

namespace boato {
namespace {

// What is held and can be shown: rows that do not check count as missing, so that they are fetched from
// another replica and mended by being kept again.
StoredStream sound(const HeldStream& stream) {
  std::vector<SeqRange> runs;
  if (stream.held > stream.floor) runs.push_back({next(stream.floor), stream.held});
  runs.insert(runs.end(), stream.above.begin(), stream.above.end());
  for (const SeqRange& bad : stream.faulty) {
    std::vector<SeqRange> left;
    for (const SeqRange& run : runs) {
      if (bad.last < run.first || run.last < bad.first) {
        left.push_back(run);
        continue;
      }
      if (run.first < bad.first) left.push_back({run.first, Seq{bad.first.raw() - 1}});
      if (bad.last < run.last) left.push_back({next(bad.last), run.last});
    }
    runs = std::move(left);
  }
  StoredStream stored{{stream.publisher, stream.incarnation}, stream.floor, stream.floor, {}};
  for (const SeqRange& run : runs) {
    if (stored.above.empty() && run.first == next(stored.upto))
      stored.upto = run.last;
    else
      stored.above.push_back(run);
  }
  return stored;
}

}  // namespace

Result<std::unique_ptr<HostStore>> HostStore::open(const std::string& folder, std::uint64_t fresh_incarnation,
                                                   Inbox& inbox) {
  std::unique_ptr<HostStore> made{new HostStore{folder, fresh_incarnation, inbox}};
  struct stat info {};
  if (::lstat(folder.c_str(), &info) != 0 && errno == ENOENT) return made;
  if (::stat(folder.c_str(), &info) != 0)  // such as a symbolic link to a volume that is not mounted
    return Error{Errc::bad_config, "the store " + folder + " cannot be reached: " + std::strerror(errno)};
  if (auto opened = made->make(); !opened) return opened.error();
  if (auto recovered = made->recover(); !recovered) return recovered.error();
  return made;
}

Result<void> HostStore::make() {
  if (!make_folder(folder_))
    return Error{Errc::bad_config, "the store " + folder_ + " cannot be created: " + std::strerror(errno)};
  auto store = Store::open({folder_, nullptr, incarnation_, {}, {}}, {}, [this](StoreAnswer&& answer) {
    inbox_.post([this, answer = std::move(answer)] { on_answer(answer); });
  });
  if (!store) return Error{Errc::bad_config, store.error().detail + "; run 'boato doctor' for repair advice"};
  store_ = std::move(*store);
  return {};
}

Result<void> HostStore::recover() {
  LogReader reader{folder_, nullptr};
  const auto fail = [&](Errc why) {
    return Error{Errc::bad_config, "the store " + folder_ + " cannot be read (" +
                                       std::string{to_string(why)} +
                                       "); run 'boato doctor' for repair advice"};
  };
  const auto logs = reader.logs();
  if (!logs) return fail(logs.error());
  std::map<LogName, const KeptLog*> logs_by_name;
  for (const KeptLog& log : *logs) logs_by_name[log.name] = &log;
  auto topics = reader.contents();
  if (!topics) return fail(topics.error());
  for (TopicContents& topic : *topics) {
    if (is_dropped(topic.path.log)) continue;
    StoredTopic& stored = state_.emplace_back();
    stored.topic = topic.path.topic;
    if (const KeptLog* log = logs_by_name[topic.path.log]) {
      stored.genesis = log->meta.config;
      stored.promised = log->meta.promised;
      stored.whole = log->meta.applied;
      stored.floor = log->meta.floor();
      stored.cursors = log->cursors;
    }
    // Records that do not check are none: the voter is then one that has lost what it remembered.
    stored.order_is_damaged = !topic.order;
    if (topic.order) stored.order = std::move(*topic.order);
    for (const HeldStream& stream : topic.streams) stored.streams.push_back(sound(stream));
  }
  return {};
}

// If this fails, the first write tries again and reports the cause.
std::optional<Incarnation> HostStore::ensure_created() {
  if (!store_ && !make()) return std::nullopt;
  return Incarnation{store_->view().incarnation};
}

void HostStore::fail(std::string why) {
  if (std::exchange(failed_, true)) return;
  why_ = std::move(why);
  waiting_.clear();
  if (calls_.failed) calls_.failed();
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
  if (failed_) return {State::failed, why_};
  if (!store_) return {why_.empty() ? State::none : State::blocked, why_};
  const Store::View view = store_->view();
  if (view.failed || view.blocked) return {view.failed ? State::failed : State::blocked, view.why};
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

void HostStore::tick(Time now, HostLog& log) {
  using State = StoreStatus::State;
  if (closed_) return;
  create(now);
  if (const std::uint64_t rows = store_ ? store_->view().counts.quarantined : 0; rows > quarantined_)
    log.write("store.quarantine",
              {.level = "error",
               .reason = "damaged rows were set aside, and are fetched from the other replicas",
               .n = rows - std::exchange(quarantined_, rows)});
  const StoreStatus current = status();
  const State before = std::exchange(logged_, current.state);
  if (before == current.state) return;
  if (current.state == State::failed)
    log.write("store.sync_failed", {.level = "error", .reason = current.reason});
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

void HostStore::answer_read(Read read) {
  inbox_.post([this, read = std::move(read)] {
    if (!closed_ && calls_.read) calls_.read(read);
  });
}

void HostStore::read(const ReadWish& wish) {
  const auto taken = !store_ ? Errc::closed : [&] {
    const auto done =
        store_->read([this, wish](LogReader& reader) { answer_read(read_store(reader, wish)); });
    return done ? Errc{} : done.error();
  }();
  if (taken != Errc{}) answer_read({wish, {}, {}});  // who asked asks another replica
}

void HostStore::close() {
  closed_ = true;
  store_.reset();
  waiting_.clear();
}

}  // namespace boato
