// SPDX-License-Identifier: Apache-2.0
// Every limit of the configuration, set by its name and observed where it is enforced. A limit without a
// check in this file fails.
#include <boato/admin.hpp>
#include <boato/device.hpp>

#include "node/host/config/settings.hpp"
#include "overlay/membership/dialer.hpp"
#include "overlay/membership/link_budget.hpp"
#include "overlay/wire/membership_messages.hpp"
#include "tests/host/lab.hpp"
#include "tests/host/sockets.hpp"
#include "tests/link/lab.hpp"
#include "tests/multicast/lab.hpp"

#include <atomic>
#include <numeric>
#include <thread>

namespace boato::limit_checks {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

// One limit with a value that is not its default, as a peer takes it and as its parts do.
struct Limited {
  Options options;
  Settings settings;
};

bool eventually(const std::function<bool()>& holds) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  while (!holds() && std::chrono::steady_clock::now() < deadline) std::this_thread::sleep_for(5ms);
  return holds();
}

template <class T>
void expect_refused(const Result<T>& result, const Limited& with) {
  ASSERT_EQ(code(result), Errc::too_large);
  EXPECT_THAT(result.error().detail, HasSubstr(with.options.set.front().first));
}

// --- Peers on the loopback

void one_link(const Limited& with) {
  const Peer a = started(with.options);
  const Peer b = joined(a);
  const Peer c = started({.join = a.addresses()});
  EXPECT_TRUE(eventually([&] { return metric(a, "boato_limit_hits_total") > 0; }));
  EXPECT_LE(a.topology().links.size(), 1U);
}

void one_leaf(const Limited& with) {
  Peer a = started(with.options);
  const Peer b = joined(a, {.leaf = true});
  const Peer c = started({.join = a.addresses(), .leaf = true});
  EXPECT_TRUE(eventually(
      [&] { return metric(a, "boato_limit_hits_total") > 0 && device_state(a).leaves.size() == 1; }));
}

void connects_for_1ms(const Limited& with) {
  EXPECT_EQ(with.settings.connect_within, 1ms);
  // A listener whose queue is full does not answer.
  const FileHandle listener{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  SocketAddress bound = to_socket(*parse_endpoint(process_ip() + ":0")->address);
  ASSERT_EQ(::bind(listener.get(), bound.get(), bound.size) + ::listen(listener.get(), 0) +
                ::getsockname(listener.get(), bound.get(), &bound.size),
            0);
  Options options = with.options;
  options.join = {to_text(from_socket(bound.get()))};
  options.set.emplace_back("limits.handshake_within", "1h");
  const FileHandle queued{connect_to(options.join.front())};
  Peer peer = started(options);
  EXPECT_TRUE(
      eventually([&] { return peer.ready(10ms).error().detail.find("no answer") != std::string::npos; }));
}

void payloads_of_100_bytes(const Limited& with) {
  Peer peer = started(with.options);
  Topic topic = opened(peer, "t");
  EXPECT_TRUE(topic.publish(bytes(std::string(100, 'x'))));
  expect_refused(topic.publish(bytes(std::string(101, 'x'))), with);
}

void two_topics(const Limited& with) {
  Peer peer = started(with.options);
  const Topic a = opened(peer, "a"), b = opened(peer, "b");
  expect_refused(peer.topic("c"), with);
}

void two_patterns(const Limited& with) {
  Peer peer = started(with.options);
  const auto a = peer.subscribe("a/#", {});
  auto b = peer.subscribe("b/#", {});
  ASSERT_TRUE(a && b);
  expect_refused(peer.subscribe("c/#", {}), with);
  b->cancel();
  EXPECT_TRUE(peer.subscribe("c/#", {}));
}

void cache_of_64_kib(const Limited& with) {
  Peer peer = started(with.options);
  auto sub = peer.subscribe("t", {});
  Topic topic = opened(peer, "t");
  for (int i = 0; i < 4; ++i) {
    ASSERT_TRUE(topic.publish(bytes(std::string(30'000, 'x'))));
    reached(*sub, 1);
  }
  EXPECT_LE(PeerAccess::impl(peer).common->inbox.call(
                [&] { return PeerAccess::impl(peer).host->core().cache().bytes(); }),
            64U << 10);
  expect_refused(topic.publish(bytes(std::string(64 << 10, 'x'))), with);
}

void outbox_of_10_kb(const Limited& with) {
  Peer peer = started(with.options);
  Topic topic = opened(peer, "t");
  const HeldLoop held{peer};
  const std::string payload(3000, 'x');
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(topic.try_publish(bytes(payload)));
  EXPECT_EQ(code(topic.try_publish(bytes(payload))), Errc::would_block);
}

void slow_publisher(const Limited& with) {
  Peer peer = started(with.options);
  Topic topic = opened(peer, "t");
  const std::string payload(100, 'x');
  int accepted = 0;
  while (accepted < 100 && topic.try_publish(bytes(payload))) ++accepted;
  EXPECT_GT(accepted, 0);
  EXPECT_LT(accepted, 100);
}

void renews_the_link(const Limited& with) {
  std::atomic<bool> logged = false;
  Options options = with.options;
  options.log = [&](std::string_view line) {
    if (line.find("link.renew") != std::string_view::npos) logged = true;
  };
  Peer a = started(options);
  set_debug_log(a, true);
  Peer b = joined(a);
  auto sub = a.subscribe("t", {});
  Topic topic = heard_by(b, "t", 1);
  EXPECT_TRUE(eventually([&] { return topic.publish(bytes(std::string(1000, 'x'))) && logged; }));
}

// Each declaration is signed.
void few_verifications(const Limited& with) {
  const Peer a = started(with.options);
  Peer b = joined(a);
  for (int i = 0; i < 10; ++i) opened(b, "t" + std::to_string(i));
  EXPECT_TRUE(eventually([&] { return metric(a, "boato_limit_hits_total") > 0; }));
}

// A task that posts itself runs once in each iteration of the loop.
void sample_reads(const PeerImpl& peer, std::vector<double>& samples, const std::atomic<bool>& sampling) {
  for (const Metric& each : peer.host->observers().metrics(peer.host->now()))
    if (each.name == "boato_wire_bytes_total" && each.labels.front().second == "in")
      samples.push_back(each.value);
  if (sampling) peer.common->inbox.post([&] { sample_reads(peer, samples, sampling); });
}

void reads_of_2_kb(const Limited& with) {
  std::vector<double> samples;
  std::atomic<bool> sampling = true;
  Peer a = started(with.options), b = joined(a);
  auto sub = a.subscribe("t", {});
  Topic topic = heard_by(b, "t", 1);
  const PeerImpl& impl = PeerAccess::impl(a);
  impl.common->inbox.call([&] { sample_reads(impl, samples, sampling); });
  ASSERT_TRUE(topic.publish(bytes(std::string(40'000, 'x'))));
  reached(*sub, 1);
  sampling = false;
  const double links = metric(a, "boato_links");
  ASSERT_TRUE(a.close(0s));
  std::adjacent_difference(samples.begin(), samples.end(), samples.begin());
  // The socket can be served before and after the task.
  EXPECT_LE(*std::max_element(samples.begin() + 1, samples.end()), 2 * 2000 * links);
}

// Links to the peer by hand, and sends the beginning of a large frame.
FileHandle send_half_a_frame(const Peer& peer, std::uint8_t key) {
  lab::Peer self{key};
  self.network = PeerAccess::impl(peer).host->core().self().network;
  self.record.clear();
  Link link{self.setup(), Link::Role::initiator, lab::key(key), lab::at(0), std::nullopt};
  FileHandle socket{connect_to(peer.addresses().front())};
  lab::Buffer buffer(40'000);
  const auto send = [&] { return ::send(socket.get(), buffer.data(), link.fill(buffer), MSG_NOSIGNAL) >= 0; };
  for (lab::Sink sink; !link.up() && send();) {
    const ssize_t got = ::recv(socket.get(), buffer.data(), buffer.size(), 0);
    if (got <= 0) return {};
    link.receive(Bytes{buffer}.first(static_cast<std::size_t>(got)), lab::at(0), sink);
  }
  if (link.up()) lab::send(link, Flow::reliable, lab::pattern(100'000), self.slabs), send();
  return socket;
}

void partial_frames_of_10_kb(const Limited& with) {
  std::atomic<bool> shed = false;
  Options options = with.options;
  options.log = [&](std::string_view line) {
    if (line.find("limits.partial_bytes_max") != std::string_view::npos) shed = true;
  };
  const Peer peer = started(options);
  std::vector<FileHandle> links;
  for (std::uint8_t key = 1; key < 100 && !shed; ++key) {
    links.push_back(send_half_a_frame(peer, key));
    std::this_thread::sleep_for(std::chrono::milliseconds{10 * key});
  }
  EXPECT_TRUE(shed);
}

// --- Connections before their handshake

// Counts the connections that the gate keeps of 10. Connection n comes from the address 10.0.nets*n.hosts*n.
std::size_t strangers_kept(const Limited& with, int nets, int hosts, bool knock) {
  AdmissionGate gate{with.settings.admission};
  for (int n = 0; n < 10; ++n) {
    const auto ip =
        parse_endpoint("10.0." + std::to_string(nets * n) + '.' + std::to_string(hosts * n) + ":1");
    const auto entry = gate.enter(Time{1h}, ip->address->ip);
    if (knock && !gate.begin(Time{1h}, entry.ticket)) gate.leave(Time{1h}, entry.ticket);
  }
  return gate.strangers();
}

template <int Nets, int Hosts, bool Knock = false>
void four_strangers(const Limited& with) {
  EXPECT_EQ(strangers_kept(with, Nets, Hosts, Knock), 4U);
}

// --- One link

struct Ends {
  explicit Ends(const Limited& with) { a.limits = b.limits = with.settings.link; }
  lab::Peer a{1}, b{2};
};

void expect_timeout_at_1s(Link& link) {
  EXPECT_EQ(link.on_deadline(lab::at(999)), CloseReason::none);
  EXPECT_EQ(link.on_deadline(lab::at(1000)), CloseReason::timeout);
}

template <Link lab::Pair::*End>
void handshake_of_1s(const Limited& with) {
  Ends ends{with};
  lab::Pair pair{ends.a, ends.b};
  expect_timeout_at_1s(pair.*End);
}

template <bool WholeRecord>
void rest_within_1s(const Limited& with) {
  Ends ends{with};
  lab::Rogue sender{ends.a, ends.b};
  lab::Buffer record = sender.frame(5000, lab::pattern(100));
  if (!WholeRecord) record.pop_back();
  ASSERT_EQ(sender.deliver(record), CloseReason::none);
  expect_timeout_at_1s(sender.link);
}

template <Flow Class, Link::Queued Overflow>
void queue_of_10_kb(const Limited& with) {
  Ends ends{with};
  lab::Pair pair{ends.a, ends.b};
  pair.pump();
  const auto send = [&] { return lab::send(pair.dialler, Class, lab::pattern(3000), ends.a.slabs); };
  for (int i = 0; i < 3; ++i) EXPECT_EQ(send(), Link::Queued::ok);
  EXPECT_EQ(send(), Overflow);
}

void queued_for_1s(const Limited& with) {
  Ends ends{with};
  lab::Pair pair{ends.a, ends.b};
  pair.pump();
  const auto send_at = [&](int ms) {
    return lab::send(pair.dialler, Flow::reliable, lab::pattern(10), ends.a.slabs, lab::at(ms));
  };
  EXPECT_EQ(send_at(1), Link::Queued::ok);
  EXPECT_EQ(send_at(1001), Link::Queued::ok);
  EXPECT_EQ(send_at(1002), Link::Queued::lagging);
}

void three_dials(const Limited& with) {
  const Self self;
  const LinkTable links;
  Dialer dialer{with.settings.core.dialer, self, links, Rng{1}};
  for (std::uint16_t port = 1; port <= 10; ++port) {
    DialWish wish;
    wish.addresses.push_back(Address{.port = port});
    dialer.on_wish(Time{1s}, wish);
  }
  int dials = 0;
  while (dialer.take(Time{1s})) ++dials;
  EXPECT_EQ(dials, 3);
}

void idle_for_15s(const Limited& with) {
  const Time now{1h};
  std::vector<LinkUse> uses{{LinkId{1}, now - 1min, now - 14s}, {LinkId{2}, now - 1min, now - 16s}};
  EXPECT_THAT(spare_links(now, with.settings.core.links, uses), testing::ElementsAre(LinkId{2}));
}

// --- Whole cores in virtual time

// The size of each peer's active or passive view in an overlay of 9 peers. The first peer has joined nobody.
std::vector<std::size_t> view_sizes(const Limited& with, bool active) {
  lab::Lab lab{0, with.settings.core};
  lab.checks_invariants = false;
  while (lab.size() < 9) lab.add(), lab.pass(100ms);
  lab.pass(45s);
  std::vector<std::size_t> sizes;
  for (std::size_t i = 0; i < lab.size(); ++i) {
    const Membership& membership = lab.at(i).core->membership();
    sizes.push_back(active ? membership.active().size() : membership.passive().size());
  }
  return sizes;
}

void about_three_neighbours(const Limited& with) {
  const auto sizes = view_sizes(with, true);
  EXPECT_NEAR(static_cast<double>(std::reduce(sizes.begin(), sizes.end())) / 9, 3, 0.7);
}

void at_most_three_neighbours(const Limited& with) {
  const auto sizes = view_sizes(with, true);
  EXPECT_LE(sizes.front(), 4U);
  EXPECT_EQ(*std::max_element(sizes.begin() + 1, sizes.end()), 3U);
}

void urgent_below_two_neighbours(const Limited& with) {
  lab::Lab lab{0, with.settings.core};
  std::map<bool, int> requests;  // by urgency
  lab.change = [&](const lab::Lab::Packet& packet, wire::Kind) {
    wire::Neighbor request;
    if (!wire::decode(packet.envelope, request) || request.want > wire::Want::urgent) return;
    EXPECT_EQ(request.want == wire::Want::urgent, request.degree < 2);
    ++requests[request.want == wire::Want::urgent];
  };
  while (lab.size() < 6) lab.add(), lab.pass(100ms);
  lab.pass(10s);
  EXPECT_GT(requests[false], 0);
}

void one_candidate(const Limited& with) {
  Limited sparse = with;
  sparse.settings.core.membership.active_target = 3;
  EXPECT_EQ(std::ranges::max(view_sizes(sparse, false)), 1U);
}

void two_streams(const Limited& with) {
  lab::Lab lab{5, with.settings.core};
  lab.pass(2s);
  const TopicTag tag = lab.all_subscribe(1);
  for (std::size_t i = 1; i < lab.size(); ++i) lab.open(i, Use::publish), lab.publish(i, tag, "x");
  lab.pass(100ms);
  EXPECT_EQ(lab.at(0).got.size(), 2U);
  EXPECT_GT(std::ranges::count(lab.at(0).notices, TopicNotice::Kind::streams_full, &TopicNotice::kind), 0);
}

void cached_for_2s(const Limited& with) {
  lab::Lab lab{1, with.settings.core};
  const TopicTag tag = lab.open(0, Use::publish, Contract{.retain_for = 1s});
  ASSERT_TRUE(lab.gather(tag));
  lab.publish(0, tag, "x");
  lab.pass(2500ms);
  EXPECT_GT(lab.at(0).core->cache().bytes(), 0U);
  lab.pass(1500ms);
  EXPECT_EQ(lab.at(0).core->cache().bytes(), 0U);
}

void holds_10_kb(const Limited& with) {
  lab::Lab lab{2, with.settings.core};
  lab.pass(2s);
  const TopicTag tag = lab.all_subscribe(0);
  lab.publish(0, tag, "first");
  lab.pass(100ms);
  lab.drop = [](const lab::Lab::Packet& packet, wire::Kind) {
    return text(packet.body.bytes()).ends_with("late");
  };
  lab.publish(0, tag, "late");
  for (int i = 0; i < 5; ++i) lab.publish(0, tag, std::string(3000, 'x'));
  lab.pass(100ms);
  EXPECT_EQ(lab.at(1).core->topic(tag)->held_events, 3U);
  lab.drop = nullptr;
  lab.pass(10s);
  EXPECT_EQ(lab.at(1).got.size(), 7U);
}

// Only the first peer accepts connections, and relays for the others.
struct Relayed : lab::Lab {
  Relayed(const Limited& with, std::size_t peers) : Lab{0, with.settings.core} {
    can_dial = [](std::size_t, std::size_t to) { return to == 0; };
    while (size() < peers) add(), pass(100ms);
    pass(5s);
  }
  void send_from_1_to_2(int events, std::size_t bytes) {
    const TopicTag tag = open(2, Use::subscribe);
    pass(1s);
    open(1, Use::publish);
    ASSERT_TRUE(gather(tag));
    pass(2s);
    for (int i = 0; i < events; ++i) publish(1, tag, std::string(bytes, 'x'));
  }
};

void one_circuit(const Limited& with) {
  Relayed lab{with, 4};
  lab.pass(10s);
  EXPECT_GT(lab.at(0).counts[Counter::circuits_refused], 0U);
  EXPECT_EQ(lab.at(0).core->relay_load().circuits, 1U);
}

void buffer_below_one_window(const Limited& with) {
  Relayed lab{with, 3};
  lab.pass(10s);
  EXPECT_GT(lab.at(0).counts[Counter::circuits_refused], 0U);
  EXPECT_EQ(lab.at(0).core->relay_load().circuits, 0U);
}

void relays_100_kb_a_second(const Limited& with) {
  Relayed lab{with, 3};
  lab.send_from_1_to_2(15, 10'000);
  lab.pass(500ms);
  EXPECT_LT(lab.at(2).got.size(), 10U);
  lab.pass(3s);
  EXPECT_EQ(lab.at(2).got.size(), 15U);
}

struct Check {
  const char* value;
  void (*run)(const Limited&);
};

const std::map<std::string, Check>& checks() {
  using enum Link::Queued;
  static const std::map<std::string, Check> all{
      {"limits.links_max", {"1", one_link}},
      {"limits.leaves_max", {"1", one_leaf}},
      {"limits.active_target", {"3", about_three_neighbours}},
      {"limits.active_min", {"2", urgent_below_two_neighbours}},
      {"limits.active_max", {"3", at_most_three_neighbours}},
      {"limits.passive_max", {"1", one_candidate}},
      {"limits.dials_per_s", {"3", three_dials}},
      {"limits.connect_within", {"1ms", connects_for_1ms}},
      {"limits.link_idle", {"15s", idle_for_15s}},
      {"limits.relay_circuits_max", {"1", one_circuit}},
      {"limits.relay_buffer_bytes_max", {"1KiB", buffer_below_one_window}},
      {"limits.relay_bytes_per_s", {"100kB", relays_100_kb_a_second}},
      {"limits.strangers_max", {"4", four_strangers<1, 0>}},
      {"limits.strangers_per_address_max", {"4", four_strangers<0, 0>}},
      {"limits.strangers_per_net_max", {"4", four_strangers<0, 1>}},
      {"limits.handshakes_per_s", {"2", four_strangers<1, 0, true>}},
      {"limits.address_handshakes_per_s", {"2", four_strangers<0, 0, true>}},
      {"limits.first_byte_within", {"1s", handshake_of_1s<&lab::Pair::listener>}},
      {"limits.handshake_within", {"1s", handshake_of_1s<&lab::Pair::dialler>}},
      {"limits.partial_record_within", {"1s", rest_within_1s<false>}},
      {"limits.partial_frame_within", {"1s", rest_within_1s<true>}},
      {"limits.payload_max", {"100B", payloads_of_100_bytes}},
      {"limits.topics_max", {"2", two_topics}},
      {"limits.patterns_max", {"2", two_patterns}},
      {"limits.subscriptions_max", {"2", two_patterns}},
      {"limits.streams_max", {"2", two_streams}},
      {"limits.cache_bytes_max", {"64KiB", cache_of_64_kib}},
      {"limits.cache_age_max", {"2s", cached_for_2s}},
      {"limits.hold_bytes_max", {"10kB", holds_10_kb}},
      {"limits.partial_bytes_max", {"10kB", partial_frames_of_10_kb}},
      {"limits.outbox_bytes_max", {"10kB", outbox_of_10_kb}},
      {"limits.publisher_events_per_s", {"5", slow_publisher}},
      {"limits.publisher_bytes_per_s", {"500B", slow_publisher}},
      {"limits.verifications_per_s", {"2", few_verifications}},
      {"limits.link_age_max", {"200ms", renews_the_link}},
      {"limits.link_bytes_max", {"20kB", renews_the_link}},
      {"limits.read_bytes_max", {"2kB", reads_of_2_kb}},
      {"limits.control_queue_bytes_max", {"10kB", queue_of_10_kb<Flow::control, full>}},
      {"limits.reliable_queue_bytes_max", {"10kB", queue_of_10_kb<Flow::reliable, lagging>}},
      {"limits.unreliable_queue_bytes_max", {"10kB", queue_of_10_kb<Flow::unreliable, dropped_oldest>}},
      {"limits.repair_queue_bytes_max", {"10kB", queue_of_10_kb<Flow::repair, lagging>}},
      {"limits.queued_age_max", {"1s", queued_for_1s}}};
  return all;
}

// tests/cli/inputs.py checks that every limit of `config default` is one of these.
std::vector<std::string> limit_names() {
  std::vector<std::string> names = setting_names();
  std::erase_if(names, [](const std::string& name) { return !name.starts_with("limits."); });
  return names;
}

class Limit : public testing::TestWithParam<std::string> {};

TEST_P(Limit, IsEnforced) {
  const auto check = checks().find(GetParam());
  ASSERT_TRUE(check != checks().end()) << GetParam() << " has no check in this file";
  Options options{.set = {{GetParam(), check->second.value}}};
  const auto settings = read_settings(options);
  ASSERT_TRUE(settings) << settings.error().detail;
  check->second.run({options, *settings});
}

INSTANTIATE_TEST_SUITE_P(Every, Limit, testing::ValuesIn(limit_names()),
                         [](const auto& test) { return test.param.substr(test.param.find('.') + 1); });

}  // namespace
}  // namespace boato::limit_checks
