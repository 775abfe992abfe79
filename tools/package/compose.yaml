# SPDX-License-Identifier: Apache-2.0
# Three storage nodes on one host. The key must be outside the source tree, which is the build context.
# In this folder:
#   export BOATO_KEY=~/boato-network.key
#   boato key new "$BOATO_KEY" && sudo chown 7470 "$BOATO_KEY"
#   docker build -f Dockerfile -t boato ../..
#   docker compose up --wait
#   docker compose exec a boato nodes
name: boato

x-node: &node
  image: boato
  pull_policy: never
  restart: unless-stopped
  # It must exceed node.drain, or a stopping node loses the events that it still holds.
  stop_grace_period: 40s
  secrets: [network_key]
  healthcheck:
    test: [CMD, curl, --fail, --silent, "http://127.0.0.1:9471/readyz"]
    interval: 5s
    timeout: 5s
    start_period: 60s

x-settings: &settings
  BOATO_NETWORK_KEY_FILE: /run/secrets/network_key
  BOATO_NETWORK_JOIN: a:7470,b:7470,c:7470
  BOATO_REPLICAS_EXPECT: "3"
  BOATO_NODE_DRAIN: 30s
  BOATO_HTTP_METRICS_LISTEN: 0.0.0.0:9471

services:
  a:
    <<: *node
    environment: {<<: *settings, BOATO_NODE_NAME: a, BOATO_NETWORK_ADVERTISE: "a:7470"}
    volumes: ["a:/var/lib/boato"]
  b:
    <<: *node
    environment: {<<: *settings, BOATO_NODE_NAME: b, BOATO_NETWORK_ADVERTISE: "b:7470"}
    volumes: ["b:/var/lib/boato"]
  c:
    <<: *node
    environment: {<<: *settings, BOATO_NODE_NAME: c, BOATO_NETWORK_ADVERTISE: "c:7470"}
    volumes: ["c:/var/lib/boato"]

secrets:
  network_key: {file: "${BOATO_KEY:?set it to the path of the network key}"}

volumes: {a: {}, b: {}, c: {}}
