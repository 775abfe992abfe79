// SPDX-License-Identifier: Apache-2.0
// `boato node`: one peer, its control socket, its log and its signals.
#include <boato/access.hpp>
#include <boato/admin.hpp>
#include <boato/device.hpp>
#include <boato/nodes.hpp>
#include <boato/storage.hpp>
#include <boato/version.hpp>

#include "node/cli/invited_devices.hpp"
#include "node/cli/late_addresses.hpp"
#include "node/commands/commands.hpp"
#include "node/commands/config_check.hpp"
#include "node/format/item_json.hpp"
#include "node/http/http_server.hpp"
#include "node/server/admin/declaration.hpp"
#include "node/server/admin/node_status.hpp"
#include "node/server/hub/configured_hub.hpp"
#include "node/server/process/gateways.hpp"
#include "node/server/process/late_declarations.hpp"
#include "node/server/process/service_notifier.hpp"
#include "node/server/process/start_wait.hpp"
#include "node/server/socket/control_path.hpp"
#include "node/server/socket/control_server.hpp"
#include "node/util/heap_trimmer.hpp"
#include "node/util/join_texts.hpp"
#include "node/util/log.hpp"
#include "node/util/signals.hpp"
#include "node/util/start_threads.hpp"
#include "node/util/system_fault.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <grp.h>
#include <malloc.h>
#include <pthread.h>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <thread>

namespace boato {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::string_view topic_of_all = "boato/all";
constexpr std::size_t broadcast_shown_max = 1000;

// The host's name, or else nothing.
std::string system_node_name() {
  std::array<char, 65> host{};
  return ::gethostname(host.data(), host.size() - 1) == 0 && is_node_name(host.data()) ? host.data() : "";
}

bool is_readable_by(const std::string& file, const std::string& group_name) {
  struct stat facts {};
  const group* readers = group_name.empty() ? nullptr : ::getgrnam(group_name.c_str());
  return readers != nullptr && ::stat(file.c_str(), &facts) == 0 && facts.st_gid == readers->gr_gid &&
         (facts.st_mode & S_IRGRP) != 0;
}

class NodeRun {
 public:
  NodeRun(const Arguments& arguments, Config config, Report& report)
      : arguments_{arguments},
        config_{std::move(config)},
        report_{report},
        log_{std::make_shared<Log>(config_.text("log.level"), config_.text("log.format"))} {}

  Exit run(Signals& signals);

 private:
  std::optional<Exit> await_addresses(Signals& signals);
  std::optional<Exit> start_peer(Signals& signals);
  std::optional<Exit> open_control_socket();
  std::optional<Exit> start_servers();
  std::optional<Exit> await_refill(Signals& signals);
  std::optional<Exit> join(Signals& signals);
  std::optional<Exit> recover(Signals& signals);
  std::optional<Exit> declare_topics(Signals& signals);
  [[nodiscard]] bool awaits_other_nodes() const;
  std::optional<Exit> hear_all();
  void say_ready();
  void on_signal(int signal);
  void reload();
  void reload_secrets();
  void import_devices();
  void apply_log_level();
  Exit drain(Signals& signals);
  Exit cannot_start(const Error& error) const;
  std::optional<Exit> check_config(Signals& signals);

  const Arguments& arguments_;
  Config config_;
  Report& report_;
  std::shared_ptr<Log> log_;  // shared with the library's log thread
  bool was_started_before_ = false;
  std::optional<Peer> peer_;
  Gateways gateways_;
  std::unique_ptr<Hub> hub_;
  std::unique_ptr<ControlServer> server_;
  std::unique_ptr<HttpServer> page_, metrics_;
  ServiceNotifier notifier_;
  Subscription to_all_;
  std::optional<LateDeclarations> late_;
};

// A supervisor does not restart a node after Exit::usage, so a fault that may pass gets another code.
Exit NodeRun::cannot_start(const Error& error) const {
  static_cast<void>(report_.error(error));
  log_->configure("error", config_.text("log.format"));  // what is undone again is no news
  if (remedy_for(error) != Remedy::edit) return Exit::refused;
  switch (error.code) {
    case Errc::unreachable:
    case Errc::not_allowed:
    case Errc::bad_name: return Exit::usage;
    default: return exit_for(error.code);
  }
}

// A file that the configuration names may be on a volume that is mounted later.
std::optional<Exit> NodeRun::check_config(Signals& signals) {
  StartWait wait{"store.waiting", *log_, notifier_, signals};
  for (auto faults = find_config_faults(config_); !faults.empty(); faults = find_config_faults(config_)) {
    if (remedy_for(faults.front()) != Remedy::wait) return cannot_start(faults.front());
    if (!wait.pause(std::chrono::seconds{1}, faults.front().detail + "; retrying")) return Exit::done;
  }
  return std::nullopt;
}

std::optional<Exit> NodeRun::await_addresses(Signals& signals) {
  StartWait wait{"listen.waiting", *log_, notifier_, signals};
  while (const auto absent = absent_listen_address(config_))
    if (!wait.pause(std::chrono::milliseconds{200},
                    *absent + " is not an address of this machine; waiting for it"))
      return Exit::done;
  return std::nullopt;
}

std::optional<Exit> NodeRun::start_peer(Signals& signals) {
  const int ready_fd = arguments_.node.ready_fd;
  if (ready_fd >= 0 && ::fcntl(ready_fd, F_GETFD) < 0) {
    return report_.error(Exit::usage, Errc::bad_config,
                         "--ready-fd " + std::to_string(ready_fd) + " is not an open descriptor");
  }
  AttributeSet attributes;
  Options options = config_.options(attributes);
  options.log = [log = log_](std::string_view line) { log->library_line(line); };
  if (options.name.empty() && !config_.text("node.socket_group").empty()) options.name = system_node_name();
  StartWait wait{"store.waiting", *log_, notifier_, signals};
  while (true) {
    was_started_before_ =
        !options.data_dir.empty() && ::access((options.data_dir + "/catalog").c_str(), F_OK) == 0;
    auto peer = Peer::start(options);
    if (peer) {
      peer_.emplace(std::move(*peer));
      return std::nullopt;
    }
    if (remedy_for(peer.error()) != Remedy::wait) return cannot_start(peer.error());
    if (!wait.pause(std::chrono::seconds{1}, peer.error().detail + "; retrying")) return Exit::done;
  }
}

// The gateways and the overlay need no control socket, so a host without a writable folder does not stop the
// node.
std::optional<Exit> NodeRun::open_control_socket() {
  auto server = ControlServer::start(config_, *hub_);
  if (!server) {
    if (!is_volume_unwritable(cause_of(server.error()))) return cannot_start(server.error());
    log_->line("warn", "control.closed",
               Json{{"reason", server.error().detail + "; local commands cannot reach this node: set "
                                                       "XDG_RUNTIME_DIR to a writable folder"}});
    return std::nullopt;
  }
  server_ = std::move(*server);
  return std::nullopt;
}

std::optional<Exit> NodeRun::start_servers() {
  HubOwner owner = hub_owner_for(config_);
  owner.log = log_->history();
  owner.gateway_status = [this] { return gateways_.status(); };
  owner.add_gateway_metrics = [this](std::vector<Metric>& metrics) { gateways_.add_metrics(metrics); };
  hub_ = std::make_unique<Hub>(*peer_, std::move(owner));
  for (const auto& [name, declared] : config_.topics())
    if (has_replicas(declared.contract)) hub_->reserve_name(name);
  apply_log_level();
  notifier_.start_watchdog([this] { static_cast<void>(store_status(*peer_)); });
  if (const auto bound = gateways_.bind(*peer_, config_, log_); !bound) return cannot_start(bound.error());
  if (const auto exit = open_control_socket()) return exit;
  for (const auto& [key, http] : {std::pair{"http.listen", &page_}, {"http.metrics_listen", &metrics_}}) {
    if (config_.text(key).empty()) continue;
    auto started = HttpServer::start(config_, key, *hub_);
    if (!started) return cannot_start(started.error());
    *http = std::move(*started);
  }
  if (page_ && page_->withholds_page())
    log_->line("warn", "http.closed",
               Json{{"reason",
                     "beyond loopback the page needs http.users_file: only the metrics and health checks are "
                     "served"}});
  if (const std::string& key = config_.text("network.key_file");
      is_readable_by(key, config_.text("node.socket_group")))
    log_->line("warn", "key.shared",
               Json{{"reason", "the users of this node's socket can read the network key: give " + key +
                                   " to the node's user, with mode 600"}});
  if (config_.flag("network.open") && config_.text("network.key_file").empty()) {
    log_->line("warn", "node.open",
               Json{{"reason", "open overlay: anyone who can reach this node can join"}});
  }
  return std::nullopt;
}

// The peer replaces a damaged store when the other replicas answer. After a power cut, they may start later.
std::optional<Exit> NodeRun::await_refill(Signals& signals) {
  StartWait wait{"store.waiting", *log_, notifier_, signals};
  for (auto store = store_status(*peer_); store.state == StoreStatus::State::damaged;
       store = store_status(*peer_))
    if (!wait.pause(std::chrono::milliseconds{50}, store.reason)) return drain(signals);
  return std::nullopt;
}

// Without end: the peers to join through may come later. Says so now and then.
std::optional<Exit> NodeRun::join(Signals& signals) {
  auto warn_at = Clock::now() + std::chrono::seconds{5};
  while (true) {
    const auto ready = peer_->ready(std::chrono::milliseconds{100});
    // A device works offline with the contracts that it remembers.
    if (ready || (is_offline(*peer_) && (config_.flag("node.leaf") || was_started_before_))) break;
    if (ready.error().code != Errc::timeout && ready.error().code != Errc::unreachable)
      return report_.error(ready.error());
    if (const int signal = signals.take(); signal != 0) {
      if (signal == SIGINT || signal == SIGTERM) return drain(signals);
      on_signal(signal);
    }
    if (Clock::now() < warn_at) continue;
    warn_at = Clock::now() + std::chrono::seconds{10};
    notifier_.send("READY=1\nSTATUS=cannot join yet");  // the other hosts may boot later
    std::string reason = "cannot join through " + join_texts(config_.list("network.join"), ",");
    if (!ready.error().detail.empty()) reason += " (" + ready.error().detail + ")";
    log_->line(
        "warn", "join.failed",
        Json{{"reason",
              reason + ": check that a node runs there with the same network name and key; retrying"}});
  }
  return std::nullopt;
}

// A rolling restart stops the next node when this one is ready. This node must vote again by then, and have
// all events.
std::optional<Exit> NodeRun::recover(Signals& signals) {
  if (is_offline(*peer_)) return std::nullopt;
  constexpr auto dial_within = std::chrono::seconds{2}, recover_within = std::chrono::seconds{15};
  auto start = Clock::now();
  auto waiting = peer_->recovering();
  while (!waiting.empty() &&
         Clock::now() - start <
             (std::ranges::any_of(waiting, &Recovering::progressing) ? recover_within : dial_within)) {
    pollfd polled{signals.fd(), POLLIN, 0};
    ::poll(&polled, 1, 10 + static_cast<int>(waiting.size() / 50));  // each question visits all topics
    const int signal = signals.take();
    if (signal == SIGINT || signal == SIGTERM) return drain(signals);
    if (signal != 0) on_signal(signal);
    waiting = peer_->recovering();
    const auto fetches = [](const Recovering& topic) { return topic.progressing && topic.behind > 0; };
    if (Clock::now() - start < std::chrono::seconds{1} || std::ranges::none_of(waiting, fetches)) continue;
    start = Clock::now();
    notifier_.send("EXTEND_TIMEOUT_USEC=60000000\nSTATUS=catching up");
  }
  for (const Recovering& topic : waiting) {
    const std::string reason = topic.topic.empty()
                                   ? "no peer has told this node yet which topics exist"
                                   : "this node does not vote yet: " + std::to_string(topic.reachable) +
                                         " of " + std::to_string(topic.replicas) + " replicas are reachable";
    log_->line("warn", "node.waiting", Json{{"topic", topic.topic}, {"reason", reason}});
  }
  return std::nullopt;
}

std::optional<Exit> NodeRun::declare_topics(Signals& signals) {
  // The nodes that can store a topic may start a little later than this one.
  const auto replicas_by = Clock::now() + std::chrono::seconds{30};
  std::vector<LateDeclarations::Declaration> late;
  for (const std::string& name : declaration_order(config_)) {
    const auto& declared = config_.topics().at(name);
    auto topic = late.empty() ? declare_topic(*hub_, name, declared.fields) : Error{Errc::no_quorum, {}};
    // The node's other topics, and the nodes that it waits for, may need it to serve meanwhile.
    if (!topic && topic.error().code == Errc::no_quorum && (!late.empty() || awaits_other_nodes())) {
      if (late.empty())
        log_->line("warn", "node.waiting", Json{{"topic", name}, {"reason", topic.error().detail}});
      late.push_back({name, declared.fields});
      continue;
    }
    while (!topic && topic.error().code == Errc::no_quorum && Clock::now() < replicas_by) {
      log_->line("warn", "node.waiting", Json{{"topic", name}, {"reason", topic.error().detail}});
      const int signal = signals.take();
      if (signal == SIGINT || signal == SIGTERM) return drain(signals);
      if (signal != 0) on_signal(signal);
      topic = declare_topic(*hub_, name, declared.fields);
    }
    if (!topic && topic.error().code == Errc::timeout)  // the topic exists, and its replicas may come later
      log_->line("warn", "node.waiting", Json{{"topic", name}, {"reason", topic.error().detail}});
    else if (!topic)
      return report_.error(Error{topic.error().code, declared.origin + ": " + topic.error().detail});
    hub_->release_name(name);
  }
  if (!late.empty()) late_.emplace(*hub_, log_, std::move(late));
  return std::nullopt;
}

bool NodeRun::awaits_other_nodes() const {
  const auto nodes = list_nodes(*peer_, Duration{0});
  return config_.number("replicas.expect") > 0 || is_offline(*peer_) ||
         (nodes && std::ranges::any_of(*nodes, [](const NodeInfo& node) {
            return node.stores && (node.state == NodeInfo::State::down || node.joining);
          }));
}

// A word to every host, as operators have at times: `boato pub boato/all "maintenance at nine"`.
std::optional<Exit> NodeRun::hear_all() {
  if (!config_.flag("node.broadcast") || (config_.flag("node.leaf") && config_.is_default("node.broadcast")))
    return std::nullopt;
  const auto declared = hub_->topic(topic_of_all, Contract{});
  if (!declared) return report_.error(declared.error());
  auto heard = peer_->subscribe(topic_of_all, {}, [log = log_](const Item& item) {
    const auto* event = std::get_if<Event>(&item);
    if (event == nullptr) return;
    const std::string_view shown = event->text().substr(0, broadcast_shown_max);
    log->line("info", "node.broadcast",
              Json{{"peer", to_text(event->id().publisher)}, {"reason", printable(shown, Lines::keep)}});
  });
  if (!heard) return report_.error(heard.error());
  to_all_ = std::move(*heard);
  hub_->add_subscription(topic_of_all);
  return std::nullopt;
}

void NodeRun::say_ready() {
  const std::string listen = join_texts(peer_->addresses(), ","), id = to_text(peer_->id());
  std::string line = "ready name=" + peer_->name() + " id=" + id + " listen=" + listen +
                     " pid=" + std::to_string(::getpid());
  Json object{{"t", "ready"},
              {"name", peer_->name()},
              {"id", id},
              {"listen", peer_->addresses()},
              {"pid", ::getpid()}};
  for (const auto& [word, address] : gateways_.addresses()) {
    line.append(" ").append(word).append("=").append(address);
    object[word] = address;
  }
  report_.out.line(report_.json() ? to_line(object) : line);
  static_cast<void>(report_.end(Exit::done));  // a node whose ready line nobody can read serves all the same
  if (const int fd = arguments_.node.ready_fd; fd >= 0) {
    write_all(fd, line + '\n');
    if (fd > STDERR_FILENO) ::close(fd);
  }
  log_->line("info", "node.ready",
             Json{{"id", id},
                  {"name", peer_->name()},
                  {"listen", listen},
                  {"control", server_ ? server_->path() : ""},
                  {"http", page_ ? page_->address() : ""},
                  {"metrics", metrics_ ? metrics_->address() : ""},
                  {"version", version}});
}

void NodeRun::on_signal(int signal) {
  if (signal == SIGHUP) reload();
  if (signal == SIGHUP) reload_secrets();
  if (signal == SIGHUP) import_devices();
  if (signal == SIGUSR1) log_->line("info", "node.state", status_json(*hub_));
}

void NodeRun::reload() {
  auto fresh = Config::load(arguments_.sources);
  if (!fresh) {
    log_->line("error", "config.reload",
               Json{{"reason", "reload failed, the configuration is unchanged: " + fresh.error().detail}});
    return;
  }
  std::vector<std::string> changed, later;
  for (const std::string& name : config_.differences(*fresh)) {
    const ConfigKey* key = find_config_key(name);
    (key != nullptr && key->reloads ? changed : later).push_back(name);
  }
  // What needs a restart stays as it was, so that the next reload still says so.
  config_.take_reloadable(*fresh);
  apply_log_level();
  Json fields{{"reason", changed.empty() ? "nothing changed" : "changed: " + join_texts(changed, ", ")}};
  if (!later.empty()) fields["restart"] = join_texts(later, ", ");
  log_->line(later.empty() ? "info" : "warn", "config.reload", fields);
}

void NodeRun::import_devices() {
  if (const auto imported = import_invited_devices(*peer_, config_); !imported)
    log_->line("warn", "devices.import_failed", Json{{"reason", imported.error().detail}});
}

void NodeRun::apply_log_level() {
  const std::string& level = config_.text("log.level");
  log_->configure(level, config_.text("log.format"));
  set_debug_log(*peer_, level == "debug" || level == "trace");
}

void NodeRun::reload_secrets() {
  const auto keys = reload_network_keys(*peer_);
  if (!keys)
    log_->line("error", "key.reload",
               Json{{"reason", "the network keys are unchanged: " + keys.error().detail}});
  else if (*keys)
    log_->line("info", "key.reload", Json{{"reason", "the network keys have changed"}});
  if (const auto users = gateways_.reload(); !users)
    log_->line("error", "gateway.reload", Json{{"reason", users.error().detail}});
  if (const auto users = page_ ? page_->reload() : Result<void>{}; !users)
    log_->line("error", "http.reload", Json{{"reason", "the users are unchanged: " + users.error().detail}});
}

// Closes gracefully; another INT or TERM ends it at once.
Exit NodeRun::drain(Signals& signals) {
  const Duration within = config_.duration("node.drain");
  log_->line("info", "node.drain", Json{{"reason", "draining for at most " + to_text(within)}});
  notifier_.send("STOPPING=1");
  const FileHandle done{::eventfd(0, EFD_CLOEXEC)};
  std::optional<Result<CloseReport>> closed;
  const auto close = [&] {
    gateways_.stop();
    closed.emplace(peer_->close(within));
    const std::uint64_t one = 1;
    static_cast<void>(!::write(done.get(), &one, sizeof one));
  };
  std::thread closing;
  if (!done || !start_threads([&] { closing = std::thread{close}; })) close();
  pollfd polled[2] = {{done.get(), POLLIN, 0}, {signals.fd(), POLLIN, 0}};
  while (closing.joinable() && polled[0].revents == 0) {
    ::poll(polled, 2, -1);
    if (polled[1].revents == 0) continue;
    const int signal = signals.take();
    if (signal != SIGINT && signal != SIGTERM) continue;
    if (server_) server_->remove_socket();
    if (takes_output(STDERR_FILENO, 100)) report_.say("stopped immediately; unsent events are lost");
    ::_exit(code(Exit::lost));
  }
  if (closing.joinable()) closing.join();
  page_.reset();
  metrics_.reset();
  server_.reset();
  if (*closed && (*closed)->unsent == 0 && (*closed)->unfinished.empty()) return Exit::done;
  // A blocked stderr must not keep the node from ending.
  if (!log_->flush() || !takes_output(STDERR_FILENO, 100))
    return *closed ? Exit::lost : exit_for(closed->error().code);
  if (!*closed) return report_.error(closed->error());
  if ((*closed)->unsent == 0)
    return report_.error(
        Error{Errc::timeout,
              "the hand-over of " + join_texts((*closed)->unfinished, ", ") +
                  " did not finish within node.drain: start this node again, and run 'boato leave'"});
  return report_.error(
      Exit::lost, Errc::timeout,
      std::to_string((*closed)->unsent) + " accepted events were not acknowledged by any other peer");
}

Exit NodeRun::run(Signals& signals) {
  if (const auto exit = check_config(signals)) return *exit;
  if (const auto exit = await_addresses(signals)) return *exit;
  if (const auto exit = start_peer(signals)) return *exit;
  if (const auto exit = start_servers()) return *exit;
  if (const auto exit = await_refill(signals)) return *exit;
  if (const auto exit = join(signals)) return *exit;
  if (const auto exit = recover(signals)) return *exit;
  if (const auto exit = declare_topics(signals)) return *exit;
  if (const auto exit = hear_all()) return *exit;
  if (const auto served = gateways_.serve(); !served) return report_.error(served.error());
  import_devices();
  hub_->set_joined();
  notifier_.send(is_offline(*peer_) ? "READY=1\nSTATUS=started offline" : "READY=1\nSTATUS=joined");
  log_->flush();
  // The ready line waits until stdout takes it, so that signals are handled meanwhile.
  pollfd polled[2] = {{signals.fd(), POLLIN, 0}, {STDOUT_FILENO, POLLOUT, 0}};
  constexpr auto tidy_every = std::chrono::seconds{10};
  const bool has_gateways = !gateways_.empty();
  HeapTrimmer heap;
  for (auto tidied = Clock::now();;) {
    if (has_gateways) gateways_.report_to(*peer_);
    const int ready = ::poll(polled, 2, has_gateways ? 2'000 : 10'000);
    if (ready > 0 && polled[1].revents != 0) {
      polled[1].fd = -1;
      say_ready();
    }
    if (ready != 0 || Clock::now() - tidied >= tidy_every) {
      heap.on_period(Clock::now() - tidied);
      tidied = Clock::now();
      log_->unfold();
      hub_->drop_idle_topics();
      hub_->names().learn_links();
    }
    const int signal = signals.take();
    if (signal == SIGINT || signal == SIGTERM) return drain(signals);
    if (signal != 0) on_signal(signal);
  }
}

// By default each thread reserves 8 MiB for its stack and 64 MiB for a heap of its own. A few clients would
// use up a limited address space (ulimit -v).
void fit_address_space() {
  if (rlimit space{}; ::getrlimit(RLIMIT_AS, &space) != 0 || space.rlim_cur == RLIM_INFINITY) return;
#ifdef M_ARENA_MAX
  ::mallopt(M_ARENA_MAX, 1);
#endif
  pthread_attr_t threads{};
  if (::pthread_attr_init(&threads) != 0) return;
  ::pthread_attr_setstacksize(&threads, std::size_t{1} << 20);
  ::pthread_setattr_default_np(&threads);
  ::pthread_attr_destroy(&threads);
}

}  // namespace

Exit run_node(const Arguments& arguments, const Config& config, Report& report) {
  Signals signals{SIGINT, SIGTERM, SIGHUP, SIGUSR1};
  // Each link and each subscription needs a descriptor. The low default only protects users of select().
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &files);
  }
  fit_address_space();
  return NodeRun{arguments, config, report}.run(signals);
}

}  // namespace boato
