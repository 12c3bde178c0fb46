# Two more control nodes, so that one of the three may fail:
#   docker compose -f compose.yaml -f three-control-nodes.yaml up --build --detach
# The name control has the addresses of all three, and agents find the leader.
x-node: &node
  extends: {file: compose.yaml, service: control}
  depends_on: {control: {condition: service_started}}

x-peers: &peers 1=control-1:7400,2=control-2:7400,3=control-3:7400

services:
  control:
    environment: {ISTHMUS_ID: "1", ISTHMUS_PEERS: *peers}
    networks: {production: {aliases: [control-1]}, analytics: {aliases: [control-1]}}

  control-2:
    <<: *node
    environment: {ISTHMUS_ID: "2", ISTHMUS_PEERS: *peers}
    networks: {production: {aliases: [control]}, analytics: {aliases: [control]}}
    volumes: ["journal-2:/var/lib/isthmus"]

  control-3:
    <<: *node
    environment: {ISTHMUS_ID: "3", ISTHMUS_PEERS: *peers}
    networks: {production: {aliases: [control]}, analytics: {aliases: [control]}}
    volumes: ["journal-3:/var/lib/isthmus"]

volumes:
  journal-2: {}
  journal-3: {}
