# SPDX-License-Identifier: Apache-2.0
#
# A three-node store on one machine, with TLS between the nodes. Build the image first, as the
# Containerfile describes. docs/operating/kubernetes.md shows how to found the store and connect.
name: parley

x-container: &container
  image: ${PARLEY_IMAGE:-parley:0.6.0}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  restart: unless-stopped
  depends_on:
    init: { condition: service_completed_successfully }
  healthcheck:
    test: [CMD, curl, -fsS, "http://127.0.0.1:9400/readyz"]
    interval: 5s
    start_period: 1m

services:
  # Writes the deployment file, the keys and the password at the first start.
  init:
    <<: *container
    entrypoint: [sh, -c]
    command:
      - test -e /etc/parley/parley.toml || parley init /etc/parley --schema 2 --hosts r1,r2,r3
    volumes: ["config:/etc/parley"]
  r1:
    <<: *node
    environment: { PARLEY_NODE: r1 }
    ports: ["127.0.0.1:6401:6379", "127.0.0.1:9411:9400"]
    volumes: ["config:/etc/parley:ro", "r1:/var/lib/parley"]
  r2:
    <<: *node
    environment: { PARLEY_NODE: r2 }
    ports: ["127.0.0.1:6402:6379", "127.0.0.1:9412:9400"]
    volumes: ["config:/etc/parley:ro", "r2:/var/lib/parley"]
  r3:
    <<: *node
    environment: { PARLEY_NODE: r3 }
    ports: ["127.0.0.1:6403:6379", "127.0.0.1:9413:9400"]
    volumes: ["config:/etc/parley:ro", "r3:/var/lib/parley"]

volumes:
  config:
  r1:
  r2:
  r3:
