// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/table.hpp"

#include <boato/device.hpp>

#include <algorithm>

namespace boato::gateway {
namespace {

constexpr std::string_view write_done = "done";

}  // namespace

// The state of the machine. The machine's thread owns it, and tells the loop of its changes.
struct Table::Replica {
  TableState state;
  bool live = false;  // false: it is reading the log, and the loop will get the result as a whole
  std::uint64_t version = 0;
  std::function<void(const TableState::Applied&, std::uint64_t, const PeerId& writer)> on_applied;
  std::function<void(const TableEntries&, std::uint64_t)> on_restored;

  // The options own the replica, so it lives as long as the machine.
  static Machine::Options machine_options(const std::shared_ptr<Replica>& own, const Contract& contract) {
    Machine::Options options;
    options.contract = contract;
    options.apply = [own](const Event& operation) {
      const TableState::Applied applied =
          own->state.apply(operation.text(), own->version = operation.number());
      if (own->live && applied.done) own->on_applied(applied, own->version, operation.id().publisher);
      return applied.done ? std::string{write_done} : std::string{};
    };
    options.snapshot = [own] { return own->state.snapshot(); };
    options.restore = [own](std::string_view snapshot) {
      own->state.restore(snapshot);
      if (own->live) own->on_restored(own->state.entries(), own->version);
    };
    return options;
  }
};

Table::Table(Context& context, std::string topic, std::unique_ptr<Presence> presence)
    : context_{context}, topic_{std::move(topic)}, presence_{std::move(presence)} {
  presence_->on_announcement([this] {
    announced_meanwhile_ = true;
    connect();
  });
  seconds_ = context_.loop.every(std::chrono::seconds{1}, [this] { on_second(); });
  connect();
}

Result<std::unique_ptr<Table>> Table::open(Context& context, std::string_view protocol) {
  auto presence = Presence::join(context, protocol);
  if (!presence) return presence.error();
  return std::unique_ptr<Table>{
      new Table{context, "boato/" + std::string{protocol} + "/state", std::move(*presence)}};
}

Async<Table::Opened> Table::open_machine(std::optional<Contract> contract, std::shared_ptr<Replica> replica) {
  constexpr auto within = std::chrono::seconds{10};
  AsyncPeer& peer = context_.calls;
  auto finding = contract ? peer.find_or_declare(topic_, *contract) : peer.find_topic(topic_);
  const auto found = co_await finding;
  if (found ? found->contract() == Contract{} : found.error().code == Errc::no_such)
    co_return std::optional<Machine>{};
  if (!found) co_return found.error();
  auto machine = co_await context_.loop.call<Result<Machine>>([&](const auto& done) {
    Machine::start_async(context_.peer, topic_, Replica::machine_options(replica, found->contract()), within,
                         done);
  });
  if (!machine) co_return machine.error();
  const auto go_live = [&] {
    replica->live = true;
    replica->on_restored(replica->state.entries(), replica->version);
  };
  // Without a quorum, what the reachable replicas have is better than nothing.
  const auto bounds = co_await peer.bounds(*found, std::nullopt, std::chrono::seconds{2});
  const auto deadline = std::chrono::steady_clock::now() + within;
  for (;;) {
    const auto read = machine->read(bounds ? bounds->last : 0, go_live, Duration{0});
    if (read) co_return std::optional<Machine>{std::move(*machine)};
    if (read.error().code != Errc::timeout || std::chrono::steady_clock::now() >= deadline)
      co_return read.error();
    co_await context_.loop.sleep(std::chrono::milliseconds{2});
  }
}

void Table::connect() {
  if (machine_ || std::exchange(connecting_, true)) return;
  announced_meanwhile_ = false;
  auto replica = std::make_shared<Replica>();
  replica->on_applied = context_.loop.here(
      [this](const TableState::Applied& applied, std::uint64_t version, const PeerId& writer) {
        presence_->on_write(writer);
        on_changes(applied.changed);
        if (applied.confirmed) presence_->announce(version);
      });
  replica->on_restored = context_.loop.here([this](const TableEntries& entries, std::uint64_t version) {
    on_restored(entries);
    presence_->announce(version);
  });
  std::optional<Contract> contract;
  if (std::ranges::any_of(unsent_, &Write::creates))
    contract = {
        .order = Order::total, .durability = context_.settings.durability(), .hold = Hold::checkpoint};
  context_.loop.spawn(open_machine(std::move(contract), std::move(replica)),
                      [this, asked = unsent_.size()](Opened opened) { on_opened(std::move(opened), asked); });
}

// A failure, or the absence of a table, answers only the requests that are older than the attempt.
void Table::on_opened(Opened opened, std::size_t asked_before) {
  connecting_ = false;
  if (opened) machine_ = std::move(*opened);
  const auto end = machine_ ? unsent_.end() : unsent_.begin() + static_cast<std::ptrdiff_t>(asked_before);
  std::vector<Write> answered{std::make_move_iterator(unsent_.begin()), std::make_move_iterator(end)};
  unsent_.erase(unsent_.begin(), end);
  if (opened && !machine_) on_restored({});
  for (Write& write : answered) {
    if (machine_)
      send(std::move(write));
    else if (write.done)
      write.done(opened && !write.creates ? Result<std::uint64_t>{0}
                 : opened                 ? Error{Errc::no_such, topic_ + " was removed"}
                                          : opened.error());
  }
  if (!unsent_.empty() || announced_meanwhile_) connect();
}

// Only a new write is refused when there is no quorum.
void Table::check_quorum() {
  const std::uint64_t overdue = std::exchange(posted_a_second_ago_, posted_);
  if (unanswered_.empty() || unanswered_.begin()->first > overdue) return;
  write({}, [this, last = posted_](const Result<std::uint64_t>& probed) {
    while (!probed && probed.error().code == Errc::no_quorum && !unanswered_.empty() &&
           unanswered_.begin()->first <= last)
      if (const Done done = std::move(unanswered_.extract(unanswered_.begin()).mapped()))
        done(Error{Errc::timeout, topic_ + " has lost its quorum; the write may still be applied"});
  });
}

// A machine is fenced when its topic was removed or founded anew.
void Table::on_second() {
  if (machine_ && ends_writes_) check_quorum();
  // An empty write makes every gateway announce its version again.
  if (machine_ && presence_->is_overdue()) write({}, {}, Visible::everywhere);
  if (machine_) {
    const auto read = machine_->read(
        0, [] {}, Duration{0});
    if (read || read.error().code == Errc::timeout) return;
    context_.log("warn", "table.restarted", topic_ + ": " + read.error().detail);
    machine_.reset();
    ++restarts_;
  }
  connect();
}

void Table::write(const std::vector<TableChange>& changes, Done done, Visible visible) {
  send({encode_table_write(changes, visible == Visible::everywhere), std::move(done), visible});
}

void Table::send(Write write) {
  if (is_offline(context_.peer))
    return context_.loop.defer([done = std::move(write.done)] {
      if (done) done(Error{Errc::no_quorum, "this node is offline"});
    });
  if (!machine_) {
    unsent_.push_back(std::move(write));
    return connect();
  }
  write.deadline = std::chrono::steady_clock::now() + std::chrono::seconds{10};
  posting_.push_back(std::move(write));
  if (posting_.size() == 1) post_all();
}

// The messages of clients can fill the peer's outbox at any time.
void Table::post_all() {
  for (; !posting_.empty(); posting_.pop_front())
    if (!post(posting_.front())) {
      retry_ = context_.loop.after(std::chrono::milliseconds{2}, [this] { post_all(); });
      return;
    }
}

// Returns false if the write must be posted again.
bool Table::post(const Write& write) {
  const auto answer = [this, serial = ++posted_,
                       visible = write.visible](const Result<Machine::Done>& outcome) {
    const auto waiting = unanswered_.extract(serial);
    const Done done = waiting ? std::move(waiting.mapped()) : nullptr;
    if (!done) return;
    if (!outcome) return done(outcome.error());
    if (outcome->result != write_done)
      return done(Error{Errc::expect_failed, "another write of the table came first"});
    if (visible == Visible::here) return done(outcome->version);
    presence_->await(outcome->version, [done, version = outcome->version](const Result<void>& applied) {
      done(applied ? Result<std::uint64_t>{version} : applied.error());
    });
  };
  const auto later = context_.loop.here(answer);
  const Result<void> posted = machine_ ? machine_->post(bytes(write.operation), later)
                                       : Error{Errc::no_quorum, topic_ + " was removed or created again"};
  if (!posted && posted.error().code == Errc::would_block &&
      std::chrono::steady_clock::now() < write.deadline)
    return false;
  unanswered_.emplace(posted_, write.done);
  if (!posted) later(Result<Machine::Done>{posted.error()});
  return true;
}

void Table::refresh(std::function<void(const Result<void>&)> done) {
  refreshes_.push_back(std::move(done));
  if (!refreshing_) send_refresh();
}

Async<Result<std::uint64_t>> Table::await_write(std::vector<TableChange> changes, Visible visible) {
  co_return co_await context_.loop.call<Result<std::uint64_t>>(
      [&](const auto& done) { write(changes, done, visible); });
}

Async<Result<void>> Table::await_refresh() {
  co_return co_await context_.loop.call<Result<void>>([&](const auto& done) { refresh(done); });
}

void Table::send_refresh() {
  refreshing_ = true;
  const auto answer = [this, waiting = std::exchange(refreshes_, {})](const Result<std::uint64_t>& written) {
    for (const auto& done : waiting) done(written ? Result<void>{} : written.error());
    refreshing_ = false;
    if (!refreshes_.empty()) send_refresh();
  };
  send({encode_table_write({}, false), answer, Visible::here, false});
}

const TableEntry* Table::find(std::string_view key) const {
  const auto at = entries_.find(key);
  return at == entries_.end() ? nullptr : at->second.get();
}

void Table::on_changes(const TableEntries& changed) {
  for (const auto& [key, entry] : changed) {
    if (entry)
      entries_[key] = entry;
    else
      entries_.erase(key);
  }
  for (const auto& [key, entry] : changed)
    for (const Watcher& watcher : watchers_) watcher(key, entry.get());
}

void Table::on_restored(const TableEntries& entries) {
  TableEntries changed;
  for (const auto& [key, entry] : entries_)
    if (!entries.contains(key)) changed[key] = nullptr;
  for (const auto& [key, entry] : entries)
    if (const TableEntry* old = find(key);
        !old || old->version != entry->version || old->value != entry->value)
      changed[key] = entry;
  on_changes(changed);
}

}  // namespace boato::gateway
