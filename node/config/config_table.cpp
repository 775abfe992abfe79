// SPDX-License-Identifier: Apache-2.0
// Every key of the configuration, in the order in which `boato config default` prints them. The limits are
// those that the library takes by name; where one follows from node.memory_max its default here is empty.
#include "node/config/config.hpp"

namespace boato {
namespace {

using Kind = ConfigKind;

constexpr ConfigKey keys[] = {
    {"node.name", Kind::text, "", false,
     "node name, also used for the control socket; empty: a prefix of the peer id"},
    {"node.data_dir", Kind::file, "", false,
     "folder for the identity and the store; empty: a new identity at each start"},
    {"node.memory_max", Kind::size, "256MiB", false, "memory limit for all queues and caches together"},
    {"node.drain", Kind::duration, "10s", true, "timeout for a graceful stop"},
    {"node.attributes", Kind::attributes, "", false,
     "attributes of this peer, such as { lat = 38.661, site = \"lab\" }"},
    {"node.broadcast", Kind::flag, "false", false,
     "subscribe to the broadcast topic boato/all and write its events to the log"},

    {"network.name", Kind::text, "default", false,
     "network name; peers with different network names do not connect"},
    {"network.listen", Kind::list, "127.0.0.1:7470", false,
     "addresses to listen on; port 0 picks a free port"},
    {"network.advertise", Kind::list, "", false,
     "addresses or host names that other peers connect to; empty: derived from the listen addresses"},
    {"network.join", Kind::list, "", false, "addresses of peers to join through; empty: start a new overlay"},
    {"network.discover", Kind::flag, "false", false,
     "find peers with the same network name and key on the local segment, by IP multicast"},
    {"network.key_file", Kind::file, "", false,
     "network key file; empty: no key, and the node listens on loopback only"},
    {"network.open", Kind::flag, "false", false,
     "allow non-loopback addresses without a network key; anyone can then join"},
    {"network.relay", Kind::flag, "true", false, "carry the links of peers that cannot dial each other"},

    {"http.listen", Kind::text, "", false,
     "address for /metrics, /healthz and /readyz; a port alone means loopback; empty: disabled"},

    {"log.level", Kind::level, "info", true, "trace, debug, info, warn or error"},
    {"log.format", Kind::format, "text", true, "text or json"},

    {"interest.routed", Kind::flag, "true", false,
     "send this peer's predicates to other peers; false: receive all events and filter locally"},

    {"replicas.replace_after", Kind::duration, "10m", false,
     "a replica that is unreachable for this long is replaced by another node with a data folder"},
    {"replicas.grow_after", Kind::duration, "30s", false,
     "a topic with too few replicas adds a node after that node has been available for this long"},
    {"replicas.rotation", Kind::rotation, "by-load", false,
     "next leader of a total order: the busiest publisher (by-load), round robin (by-time) or no change "
     "(sticky)"},

    {"limits.links_max", Kind::count, "512", false, "maximum number of links to other peers"},
    {"limits.active_target", Kind::count, "8", false, "target number of neighbours in the overlay"},
    {"limits.active_min", Kind::count, "5", false,
     "with fewer neighbours than this, the peer looks for more urgently"},
    {"limits.active_max", Kind::count, "12", false,
     "maximum number of neighbours; a node without network.join accepts a third more"},
    {"limits.passive_max", Kind::count, "256", false,
     "maximum number of peers remembered as candidate neighbours"},
    {"limits.dials_per_s", Kind::count, "8", false,
     "maximum connection attempts per second to peers that have never authenticated"},
    {"limits.connect_within", Kind::duration, "2s", false, "timeout for establishing a TCP connection"},
    {"limits.link_idle", Kind::duration, "60s", false,
     "a link without a role is closed this long after its last event, but not within 10s"},
    {"limits.relay_circuits_max", Kind::count, "1024", false,
     "maximum number of circuits relayed for one linked peer"},
    {"limits.relay_buffer_bytes_max", Kind::size, "32MiB", false,
     "maximum data from one linked peer that waits to be relayed"},
    {"limits.relay_bytes_per_s", Kind::size, "1GiB", false,
     "maximum data relayed per second for one linked peer"},

    {"limits.strangers_max", Kind::count, "256", false,
     "maximum unauthenticated connections; above it the oldest is closed"},
    {"limits.strangers_per_address_max", Kind::count, "8", false,
     "maximum unauthenticated connections from one address; loopback is exempt"},
    {"limits.strangers_per_net_max", Kind::count, "64", false,
     "maximum unauthenticated connections from one IPv4 /24 or IPv6 /48"},
    {"limits.handshakes_per_s", Kind::count, "200", false,
     "maximum incoming handshakes per second, in bursts of twice as many"},
    {"limits.address_handshakes_per_s", Kind::count, "5", false,
     "maximum incoming handshakes per second from one address, in bursts of twice as many"},
    {"limits.first_byte_within", Kind::duration, "3s", false,
     "timeout for the first byte on an incoming connection"},
    {"limits.handshake_within", Kind::duration, "5s", false, "timeout for a complete handshake"},
    {"limits.partial_record_within", Kind::duration, "10s", false,
     "timeout for the rest of a partly received record"},
    {"limits.partial_frame_within", Kind::duration, "30s", false,
     "timeout for the rest of a partly received frame"},

    {"limits.payload_max", Kind::size, "1MiB", false,
     "maximum payload of one event, up to 16MiB; a larger event from another peer becomes a gap"},
    {"limits.topics_max", Kind::count, "16384", false, "maximum number of topics that this peer has open"},
    {"limits.patterns_max", Kind::count, "256", false, "maximum number of subscribed wildcard patterns"},
    {"limits.subscriptions_max", Kind::count, "10000", false,
     "maximum number of subscriptions in this process"},
    {"limits.streams_max", Kind::count, "65536", false,
     "maximum number of publisher streams in use per topic; each uses 150 B"},

    {"limits.cache_bytes_max", Kind::size, "", false,
     "size of the repair cache, which must hold any event that this peer publishes; empty: a quarter of "
     "node.memory_max"},
    {"limits.cache_age_max", Kind::duration, "60s", false,
     "how long events stay in the repair cache, apart from the topic's retention"},
    {"limits.hold_bytes_max", Kind::size, "", false,
     "memory for events held back for ordering; empty: a quarter of node.memory_max"},
    {"limits.partial_bytes_max", Kind::size, "", false,
     "memory for partly received frames; empty: a quarter of node.memory_max"},
    {"limits.outbox_bytes_max", Kind::size, "", false,
     "memory for published events that are not sent yet; empty: 1/32 of node.memory_max"},
    {"limits.read_bytes_max", Kind::size, "256KiB", false,
     "bytes read from one link before the next link is served"},
    {"limits.control_queue_bytes_max", Kind::size, "256KiB", false,
     "control queue size per link, plus 1 KiB per known topic; on overflow the link is closed"},
    {"limits.reliable_queue_bytes_max", Kind::size, "3MiB", false,
     "reliable event queue size per link; on overflow the link is marked as lagging"},
    {"limits.unreliable_queue_bytes_max", Kind::size, "1MiB", false,
     "unreliable event queue size per link; on overflow the oldest events are dropped"},
    {"limits.repair_queue_bytes_max", Kind::size, "1MiB", false,
     "repair queue size per link; events that do not fit are requested again"},
    {"limits.queued_age_max", Kind::duration, "2s", false,
     "a link is marked as lagging when a reliable event is queued for longer than this"},
};

}  // namespace

std::span<const ConfigKey> config_keys() { return keys; }

}  // namespace boato
