// SPDX-License-Identifier: Apache-2.0
#include "node/cli/command_list.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>

namespace boato {
namespace {

constexpr CommandText texts[] = {
    {"node", "run a peer on this host",
     "  boato node --name a --listen 127.0.0.1:7470 --data-dir a\n"
     "  boato node --name b --listen 127.0.0.1:0 --join 127.0.0.1:7470\n"
     "  boato node --attr site=lab --attr lat:f64=38.661 --http 127.0.0.1:9470\n"
     "  BOATO_NETWORK_KEY_FILE=network.key boato node --listen 0.0.0.0:7470\n\n"
     "The node prints one line when it is ready: ready name=a id=... listen=127.0.0.1:7470 pid=812\n"
     "SIGTERM or SIGINT stops it gracefully; a second signal stops it immediately.\n"
     "SIGHUP reloads the configuration. SIGUSR1 writes the node's state to the log."},
    {"pub", "publish events to a topic",
     "  boato pub hello/world 'bom dia'\n"
     "  boato pub sensors/3/temp '' -a value:f64=31.5 -a room=lab --wait-subs 1\n"
     "  seq 1000 | boato pub numbers --lines --rate 200\n"
     "  boato pub photos - --type image/jpeg < photo.jpg\n"
     "  boato pub ticks '{\"item\":{\"price\":12.5}}' --type application/json\n"
     "  boato pub hello/world 'bom dia' --join 10.0.0.7:7470\n"
     "  boato pub jobs 'resize 17' --any least-loaded\n"
     "  boato pub jobs stop --to q3f7kd2m\n"
     "  boato pub alarms fire --where-members 'within(geo, circle(38.66, -9.20, 500))'\n"
     "  boato pub ledger 'X = 5' --expect 2          only if the last sequence number is 2\n\n"
     "Exit code 0 means that every event got its receipt. If DATA is omitted or '-', the payload is read "
     "from stdin."},
    {"sub", "subscribe to topics and print their events",
     "  boato sub 'hello/#'\n"
     "  boato sub 'sensors/+/temp' --format '%t %a{value}\\n' -C 1 -W 10s\n"
     "  boato sub orders quotes --json\n"
     "  boato sub orders --from 5m-ago --exit-at-end\n"
     "  boato sub orders --durable billing\n"
     "  boato sub orders --group shipping                  share the events with other members\n"
     "  boato sub ledger --optimistic                      print before ordering, and report rollbacks\n"
     "  boato sub 'sensors/+/temp' -w 'value > 30 AND room IN (\"lab\", \"hall\")'\n"
     "  boato sub ticks -w '$payload.item.price > 10'      filter on payloads of type application/json\n\n"
     "Patterns: + matches one level, # matches all remaining levels.\n"
     "Format: %t topic, %p payload, %k key, %n sequence number in a total order, %s publisher's sequence "
     "number,\n"
     "%P publisher, %i event id, %T time, %a{name} attribute, %% percent sign.\n"
     "Escapes: \\n \\t \\0 \\\\. The default format is '%p\\n'."},
    {"topic", "list, show, create, change or remove topics",
     "  boato topic ls\n"
     "  boato topic info orders\n"
     "  boato topic create readings --reliability unreliable --order none --retain 10m --retain 64MiB\n"
     "  boato topic create prices --compact    retain the newest event of each key\n"
     "  boato topic update orders --retain 30d --replicas 5\n"
     "  boato topic recover orders --force     after the loss of a majority of the replicas\n"
     "  boato topic export orders orders.boato\n"
     "  boato topic import orders.boato --join other-overlay:7470\n"
     "  boato topic forget orders billing      delete the durable subscription 'billing'\n"
     "  boato topic rm readings"},
    {"queue", "create work queues, put and get messages",
     "  boato queue create jobs --durable --lease 1m --tries 3 --dead-letter failed\n"
     "  boato queue create errors --bind 'logs/#' -w 'level = \"error\"'\n"
     "  boato queue put jobs 'resize 17' --delay 5s --once job-17\n"
     "  boato queue get jobs --ack -W 10s\n"
     "  boato queue get jobs --format '%l %p\\n'      print the lease, for a later ack, nack or extend\n"
     "  boato queue ack jobs LEASE\n"
     "  boato queue watch jobs --ack\n"
     "  boato queue info jobs\n"
     "  boato queue peek jobs/dead                   list the messages that have used up their tries\n"
     "  boato queue move jobs/dead jobs              send them again\n"
     "  boato queue export jobs jobs.boato\n\n"
     "Without --ack, 'get' leaves the lease to 'queue ack' or to expiry. 'watch' holds it until it is "
     "settled,\n"
     "and gives it back when it ends. Exit codes: 4 the queue is full or the lease has ended, 5 no such "
     "queue."},
    {"kv", "get, set and watch the keys of a compacted topic",
     "  boato kv put settings colour blue            prints the new revision\n"
     "  boato kv get settings colour\n"
     "  boato kv put settings colour red --expect 1  only if its revision is 1\n"
     "  boato kv rm settings colour\n"
     "  boato kv watch settings\n\n"
     "'put' and 'watch' create a missing topic. 'watch' prints revision, key, value, and 'true' for a\n"
     "deletion, separated by tabs. Exit codes: 4 another revision, 5 no such key."},
    {"group", "create and join groups, and send to them",
     "  boato group create team\n"
     "  boato group join team &                print the messages, until 'leave' or 'destroy'\n"
     "  boato group send team 'stand-up at nine'\n"
     "  boato group receive team -W 5s         the next message at this node, for scripts\n"
     "  boato group members team\n"
     "  boato group leave team\n"
     "  boato group destroy team\n\n"
     "Exit codes: 4 not a member, or the members are hidden; 5 no such group."},
    {"req", "send a request and print its replies",
     "  boato req calc/square 7\n"
     "  boato req images/resize - -W 30s < photo.jpg\n"
     "  boato req health/disk '' --replies all\n\n"
     "Exit codes: 4 a responder failed, 5 no responders, 6 a reply is missing."},
    {"reply", "answer requests with a program",
     "  boato reply calc/square -- awk '{print $1*$1}'\n"
     "  boato reply 'images/+' --group workers --jobs 4 --ready -- ./convert.sh\n\n"
     "The program runs once for each request. It gets the payload on stdin, and its stdout is the reply.\n"
     "An exit code other than 0 fails the request. REQUEST_TOPIC, REQUEST_ID and REQUEST_KEY are set."},
    {"peers", "list this peer's links, or a topic's members",
     "  boato peers\n  boato peers --topic hello/world\n  boato peers --json"},
    {"nodes", "list the nodes of the overlay, also those that are down",
     "  boato nodes\n"
     "  boato nodes check db1 && ssh db1 reboot   only if every topic keeps its quorum\n"
     "  boato nodes forget db2                    db2 is gone for good"},
    {"devices", "list the invited and seen leaves, also those that are off",
     "  boato devices\n"
     "  boato devices --name pump --state offline\n"
     "  boato devices --old-key                   those that a key rotation would cut off\n"
     "  boato devices forget pump7                pump7 is retired\n\n"
     "KEY is the fingerprint of a device's network key, as 'boato key show' prints it.\n"
     "It is current, old (some nodes still accept it) or refused (the device is cut off)."},
    {"backup", "write the overlay's stored data into a folder",
     "  boato backup /srv/backup\n"
     "  boato backup - | zstd > overlay.zst\n"
     "  boato backup --list /srv/backup      verify it and list its contents, without a node\n\n"
     "It writes the declarations, events, cursors, queues, groups, access rules and gateway state.\n"
     "The overlay keeps running. An earlier backup in the folder is replaced when the new one is complete.\n"
     "Exit codes: 3 a topic has no quorum, 8 the backup lacks events that no replica could supply."},
    {"restore", "load a backup into a new overlay",
     "  boato restore /srv/backup\n"
     "  zstdcat overlay.zst | boato restore -\n"
     "  boato restore /srv/backup --topic 'orders/#' --queue jobs\n\n"
     "The same command continues an interrupted restore.\n"
     "Start the storage nodes first, and the applications and gateways afterwards.\n"
     "Exit code 4: a topic or queue of the backup is in use here, and nothing was changed."},
    {"set", "change the attributes of a running node",
     "  boato set load:f64=0.3\n"
     "  boato set lat:f64=38.661 lon:f64=-9.203 site=lab\n"
     "  boato set site:nil=                  remove the attribute 'site'\n\n"
     "The members of the node's topics see the change after about a second ('boato peers --topic NAME').\n"
     "'boato pub --where-members' selects subscribers by these attributes. 'boato node --attr' sets them at "
     "startup."},
    {"outbox", "show the events that wait on this device's disk",
     "  boato outbox ls\n"
     "  boato outbox export readings > readings.jsonl\n"
     "  boato outbox discard readings"},
    {"leave", "hand this node's replicas to other nodes, then stop it",
     "  boato leave\n\n"
     "Use it to retire a node for good. For a restart, stop the node with SIGTERM.\n"
     "If the handover fails, the node keeps running."},
    {"status", "show the state of this peer",
     "  boato status          a summary, with drops and warnings\n"
     "  boato status -v       all fields and counters\n"
     "  boato status --json\n\n"
     "If stdout is not a terminal, all fields and counters are printed."},
    {"health", "list the problems of the whole overlay",
     "  boato health\n"
     "  boato health --json --join 10.0.0.7:7470\n"
     "  boato health --critical -q || page-the-operator\n"
     "  boato health resolve orders      after a fork or a name conflict was checked\n\n"
     "Exit codes: 0 no problem, 7 a problem was found, 3 no node answers."},
    {"topo", "show the topology of the overlay",
     "  boato topo show\n"
     "  boato topo links                          the busiest links first\n"
     "  boato topo stats                          includes the cut nodes\n"
     "  boato topo svg > overlay.svg\n"
     "  boato topo json > before.json\n"
     "  boato topo diff before.json after.json\n"
     "  boato topo diff --since 10m               what has changed; exit code 7 if anything has\n"
     "  boato topo tree orders --publisher k3f9 --svg tree.svg    the path of the newest event"},
    {"trace", "show what has become of an event at each subscriber",
     "  boato sub orders --format '%i %p\\n'       print event ids\n"
     "  boato trace orders q3f7...:1764000000:1   how each peer received it, and each subscription's "
     "verdict\n"
     "  boato trace orders q3f7...:1764000000:1 --json | jq 'select(.verdict == \"lost\")'\n\n"
     "The verdicts are consumed, waiting, held_back, filtered, before_start, no_right, lost and unknown.\n"
     "A subscriber that does not answer is listed as unknown."},
    {"init", "set up the first host of a guarded overlay",
     "  boato init --name a --run\n"
     "  sudo boato init --system && sudo systemctl enable --now boato\n\n"
     "It creates the network key, the authority's key, an identity with all rights, and the configuration.\n"
     "The files go to ~/.config/boato, or beside the file of --config. It overwrites none of them.\n"
     "A device with an outbox may join again: it keeps the outbox, and its former files get the suffix "
     ".old."},
    {"invite", "write the secret with which a new host joins",
     "  boato invite db2 db3                 writes db2.invitation and db3.invitation, with all rights\n"
     "  boato invite edge-7 --publish 'sensors/7/#' --subscribe commands/7 --expires 90d\n"
     "  boato invite db4 --print | ssh db4 sudo boato join --system -\n"
     "  boato invite --list                  the invitations that no host has used\n\n"
     "An invitation holds the network key, a new identity and its grant. Only a host that may subscribe\n"
     "to '#' stores topics. If one is lost, use --withdraw and rotate the network key.\n"
     "Its seeds are this host and the other nodes that are up. A seed may be a ws:// or wss:// URL."},
    {"join", "set up this host from an invitation",
     "  boato join db2.invitation --run\n"
     "  sudo boato join db2.invitation --system && sudo systemctl enable --now boato\n\n"
     "The files go to ~/.config/boato, or beside the file of --config. It overwrites none of them."},
    {"key", "create or show a network key or an identity",
     "  boato key new network.key            a network key for a closed overlay; copy it to every host\n"
     "  boato key new --identity DIR         an identity in a data folder\n"
     "  boato key show network.key           its fingerprint, to compare between hosts\n"
     "  boato key show --identity DIR        the peer id\n"
     "  boato key password < secret.txt      a hash for the users file of the gateways"},
    {"access", "deny peers, and grant rights",
     "  boato access deny edge-7             by name or id; 'access allow' undoes it\n"
     "  boato access ls\n"
     "  boato access authority root.key      prints the value for access.authority\n"
     "  boato access grant edge-7 --authority-key root.key --publish 'sensors/#' --expires 90d\n"
     "  boato access renew --authority-key root.key\n"
     "  boato access issuer web.issuer --publish 'chat/#' --subscribe 'chat/#'\n"
     "  boato access ticket ID --issuer web.issuer --subscribe chat/lobby\n\n"
     "A rule spreads to all peers, which keep it in their data folders. With an authority, every rule needs\n"
     "--authority-key. In a grant, '#' also matches boato's own topics."},
    {"top", "watch the whole overlay in the terminal",
     "  boato top\n  boato top -C 2 > screens.txt\n\n"
     "It shows problems, nodes, topics, queues, consumer groups and gateways.\n"
     "The keys 1 to 6 and Tab choose a view, and q quits."},
    {"filter", "check or explain a predicate",
     "  boato filter check \"price > 100 AND sym LIKE 'AC%'\"\n"
     "  boato filter explain \"room IN ('lab', 'hall') AND value > 30\"\n"
     "  boato sub quotes --json -C 100 | boato filter check 'price > 100' --event -\n"
     "  boato filter explain 'within(geo, circle(38.66, -9.20, 500))' --event event.json\n"
     "  boato sub ticks --json -C 100 | boato filter explain '$payload.item.price > 10' --event -\n\n"
     "'filter check' prints the canonical form or, with --event, true, false or unknown for each event.\n"
     "Exit codes: 0 the predicate is valid and every event matches, 2 syntax error, 7 an event does not "
     "match."},
    {"doctor", "check a data folder or the network, and suggest repairs",
     "  boato doctor a                       the folder of 'boato node --data-dir a'\n"
     "  boato doctor net                     the node's addresses, who can dial them, and whether large "
     "frames pass\n"
     "  boato --config boato.toml doctor     the folder named in the configuration\n"
     "  boato doctor a --rescue              copy intact data into a new store, and keep the old store\n"
     "  boato doctor a --json | jq 'select(.state == \"wrong\")'\n\n"
     "The check reads every batch in the store and changes nothing, so the node may keep running.\n"
     "Exit codes: 0 no problem, 7 a problem was found. The line below each problem suggests a repair.\n"
     "Stop the node before --rescue. The rescued store acts as a new replica: it keeps no earlier votes,\n"
     "and it fetches missing events from the other replicas."},
    {"check-order", "verify the delivery order in subscriber logs",
     "  boato sub forum --json > a.jsonl      at one node, and > b.jsonl at another\n"
     "  boato check-order a.jsonl b.jsonl     fifo ok, causal ok, agreement ok\n"
     "  boato check-order --pairs a.jsonl b.jsonl     the orders of each pair of events"},
    {"config", "print, check or explain the configuration",
     "  boato config default > ~/.config/boato/boato.toml\n"
     "  boato --config boato.toml config check\n"
     "  BOATO_LOG_LEVEL=debug boato config show"},
    {"completion", "print the completion script for a shell",
     "  source <(boato completion bash)\n  source <(boato completion zsh)\n  boato completion fish | source"},
    {"sim", "simulate thousands of peers", ""},
    {"bench", "measure throughput and latency", ""},
    {"version", "print the version and the commit", "  boato version\n  boato version --json"},
};

}  // namespace

std::span<const CommandText> command_texts() { return texts; }

const CommandText& command_text(std::string_view name) {
  for (const CommandText& text : texts) {
    if (text.name == name) return text;
  }
  std::abort();  // a command without a text is a fault of ours
}

std::vector<std::string> command_names() {
  std::vector<std::string> names;
  for (const CommandText& text : texts) names.emplace_back(text.name);
  return names;
}

std::string command_list() {
  std::string list = "boato: publish and subscribe between peers, without a broker\n\n";
  for (const CommandText& text : texts) {
    std::string name{text.name};
    name.resize(13, ' ');
    list += "  " + name + std::string{text.what} + '\n';
  }
  return list + "\nRun 'boato COMMAND --help' for details.\n";
}

}  // namespace boato
