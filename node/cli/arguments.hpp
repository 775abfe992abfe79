// SPDX-License-Identifier: Apache-2.0
// The command line, parsed and checked as far as that is possible without a peer.
#pragma once

#include <boato/types.hpp>

#include "node/config/config.hpp"
#include "node/util/exit_code.hpp"
#include "node/util/json.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace boato {

struct NodeArguments {
  int ready_fd = -1;
};

struct PubArguments {
  std::string topic{}, data{};
  bool data_given = false, lines = false;
  std::string key{}, type{}, receipt{};
  Json attributes = Json::object();
  std::optional<Duration> ttl{};
  bool wait_for_slow = false;
  std::string to{}, any{}, members{};  // whom it is for
  std::uint32_t copies = 0;
  std::optional<std::uint64_t> expect{};
  std::uint64_t keep_from = 0;
  std::string producer{};
  std::int64_t sequence = 0;  // of the first event
  std::uint32_t wait_subs = 0;
  Duration within = std::chrono::seconds{10};
  double rate = 0;  // events per second; 0 = as fast as it goes
  Json queue{};     // of `queue put`: the fields that replace the topic in each request
};

struct SubArguments {
  std::vector<std::string> patterns{};
  std::uint64_t count = 0;
  std::optional<Duration> within{};
  std::string order{}, where{}, from = "now", format = "%p\\n";
  std::string durable{}, group{};
  bool exit_at_end = false;
  bool show_filtered = false;
  bool optimistic = false;
  bool ready = false;
  int ready_fd = -1;
};

struct TopicArguments {
  std::string action{}, name{};
  std::string file{};      // export, import
  std::string cursor{};    // forget
  std::string survivor{};  // recover
  std::optional<std::uint32_t> partitions{};
  bool force = false, from_minority = false;
  Duration within = std::chrono::hours{1};
  Json contract = Json::object();  // the fields that were given
};

// `queue put` also fills PubArguments.
struct QueueArguments {
  std::string action{}, name{};
  Json options = Json::object();  // create
  std::vector<std::string> leases{};
  Duration duration{};  // nack: the delay; extend: the time
  std::optional<Duration> within{};
  std::uint64_t count = 0, at_once = 1;
  std::string format = "%p\\n";
  bool ack = false, ready = false;
};

// `kv watch` also fills SubArguments.
struct KeyValueArguments {
  std::string action{}, topic{}, key{};
  std::optional<std::string> value{};  // empty: it is on stdin
  std::optional<std::uint64_t> expect{};
  Duration within = std::chrono::seconds{10};
};

struct SetArguments {
  Json attributes = Json::object();
};

// `group send` also fills PubArguments, and `group join` and `group receive` fill SubArguments.
struct GroupArguments {
  std::string action{}, name{};
  Json contract = Json::object();  // the fields that were given
  bool hidden = false;
};

// `req` has its content in PubArguments, and `reply` its limits and ready line in SubArguments.
struct RequestArguments {
  std::string name{}, group{};
  std::vector<std::string> command{};
  std::uint64_t replies = 1, jobs = 64;
  Duration within = std::chrono::seconds{2};
};

struct LookArguments {
  std::string topic{};  // peers --topic
};

struct NodesArguments {
  std::string action{}, name{};  // no action: the list
};

struct DevicesArguments {
  std::string action{};  // none: the list
  std::string name{}, parent{}, state{};
  bool old_key = false;
  std::uint64_t limit = 0;           // 0: all
  std::vector<std::string> names{};  // forget
};

struct TopoArguments {
  std::string action{};
  std::vector<std::string> files{};  // diff: before, after; tree: the topic
  std::string publisher{};           // tree: a key or how it begins; empty: the only one
  std::string svg{};                 // tree: a file to draw it into
  std::optional<Duration> since{};   // diff: the timeline of this period takes the place of the files
  Duration within = std::chrono::seconds{2};
};

struct TraceArguments {
  std::string topic{}, event{};
};

struct KeyArguments {
  std::string action{}, file{};
  bool identity = false, scram = false;
};

struct AccessArguments {
  std::string action{}, peer{}, key_file{}, issuer_file{}, expires{};
  std::vector<std::string> publish{}, subscribe{}, administer{};
  bool expired = false;
};

struct SetupArguments {
  std::vector<std::string> names{}, listen{}, seeds{}, added_seeds{};
  std::string invitation{}, data_dir{};
  bool run = false, system = false, print = false, list = false, withdraw = false, leaf = false;
};

struct BackupArguments {
  std::vector<std::string> topics{}, queues{};
  std::optional<std::string> place{};
  bool list = false, verify = false;
};

struct TopArguments {
  std::uint64_t count = 0;  // of screens; 0: no end
};

struct HealthArguments {
  std::optional<std::string> resolve{};  // a topic
  bool critical_only = false;
};

inline constexpr std::array<const char*, 3> completion_shells{"bash", "zsh", "fish"};
inline constexpr std::array<const char*, 8> topo_actions{"show", "links", "json", "dot",
                                                         "svg",  "stats", "diff", "tree"};

struct CompletionArguments {
  std::string shell{};  // its script is wanted; otherwise the candidates for the word that is being typed
  std::string typed{};
  std::vector<std::string> words{};
  std::string names{};  // "topics", "queues", "nodes", "devices" or "peers" are candidates too
};

struct FilterArguments {
  std::string action{}, expression{};
  std::string events{};  // a file, or "-"; empty: none
};

struct DoctorArguments {
  std::string folder{};  // empty: node.data_dir
  bool rescue = false;
};

struct ConfigArguments {
  std::string action{};
};

struct Arguments {
  std::string command{};
  ConfigSources sources{};
  bool json = false, quiet = false, verbose = false;
  bool join_given = false;              // --join: never a local node
  std::optional<Duration> within{};     // -W of any command, if it was given
  std::vector<std::string> warnings{};  // about arguments that are valid, but probably not what was meant
  NodeArguments node{};
  PubArguments pub{};
  SubArguments sub{};
  TopicArguments topic{};
  QueueArguments queue{};
  KeyValueArguments kv{};
  SetArguments set{};
  GroupArguments group{};
  RequestArguments request{};
  LookArguments look{};
  NodesArguments nodes{};
  DevicesArguments devices{};
  BackupArguments backup{};
  Json transfer{};  // the request of backup, restore, export and import, and of queue peek and move
  TopoArguments topo{};
  TraceArguments trace{};
  KeyArguments key{};
  AccessArguments access{};
  SetupArguments setup{};
  TopArguments top{};
  HealthArguments health{};
  CompletionArguments completion{};
  FilterArguments filter{};
  DoctorArguments doctor{};
  ConfigArguments config{};
};

// The arguments of a command to run, or how the program ends because help was asked for or they are wrong (it
// has been said then).
[[nodiscard]] std::variant<Arguments, Exit> parse_arguments(int argc, char** argv);

// A node has another working folder than its clients. Errors: bad_config.
[[nodiscard]] Result<void> make_absolute(std::string& path);

}  // namespace boato
