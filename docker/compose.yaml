# Three nodes that project into one Postgres server, a database each. From the root of the checkout:
#   docker compose -f docker/compose.yaml up --build
# The containers talk to each other without TLS on a network of their own, hence --insecure; the ports are published on
# loopback only.
name: ledger

x-node: &node
  build:
    context: ..
    dockerfile: docker/Dockerfile
  depends_on:
    postgres:
      condition: service_healthy
  environment:
    # All nodes share this volume. See docs/archive.md for an archive on another machine.
    LEDGER_NODE_ARCHIVE_URL: /var/lib/ledger-archive
    # Set this in your shell if a node asks for it after you have copied its volume.
    LEDGER_NODE_CONFIRM: ${LEDGER_NODE_CONFIRM:-}
  stop_grace_period: 15s
  restart: unless-stopped

services:
  postgres:
    image: postgres:17-bookworm
    environment:
      POSTGRES_USER: ledger
      POSTGRES_PASSWORD: ledger
      POSTGRES_DB: ledger
    configs:
      - source: databases
        target: /docker-entrypoint-initdb.d/databases.sql
    volumes:
      - postgres:/var/lib/postgresql/data
    healthcheck:
      # The check uses TCP, because a temporary server answers on the Unix socket while the databases are created.
      test: ['CMD-SHELL', 'pg_isready --host 127.0.0.1 --username ledger --dbname node3']
      interval: 2s
      timeout: 2s
      retries: 30

  node1:
    <<: *node
    hostname: node1
    command: >-
      --node-name node1 --insecure
      --bootstrap-expect 3 --start-join-addrs node1:8301,node2:8301,node3:8301
      --bind-addr 0.0.0.0:8301 --advertise-addr node1:8301
      --rpc-addr 0.0.0.0:8300 --advertise-rpc-addr node1:8300
      --http-addr 0.0.0.0:8000
      --database-url postgres://ledger:ledger@postgres:5432/node1
    ports: ['127.0.0.1:8300:8300', '127.0.0.1:8000:8000']
    volumes: ['node1:/var/lib/ledger-node', 'archive:/var/lib/ledger-archive']

  node2:
    <<: *node
    hostname: node2
    command: >-
      --node-name node2 --insecure
      --bootstrap-expect 3 --start-join-addrs node1:8301,node2:8301,node3:8301
      --bind-addr 0.0.0.0:8301 --advertise-addr node2:8301
      --rpc-addr 0.0.0.0:8300 --advertise-rpc-addr node2:8300
      --http-addr 0.0.0.0:8000
      --database-url postgres://ledger:ledger@postgres:5432/node2
    ports: ['127.0.0.1:8310:8300', '127.0.0.1:8010:8000']
    volumes: ['node2:/var/lib/ledger-node', 'archive:/var/lib/ledger-archive']

  node3:
    <<: *node
    hostname: node3
    command: >-
      --node-name node3 --insecure
      --bootstrap-expect 3 --start-join-addrs node1:8301,node2:8301,node3:8301
      --bind-addr 0.0.0.0:8301 --advertise-addr node3:8301
      --rpc-addr 0.0.0.0:8300 --advertise-rpc-addr node3:8300
      --http-addr 0.0.0.0:8000
      --database-url postgres://ledger:ledger@postgres:5432/node3
    ports: ['127.0.0.1:8320:8300', '127.0.0.1:8020:8000']
    volumes: ['node3:/var/lib/ledger-node', 'archive:/var/lib/ledger-archive']

configs:
  databases:
    content: |
      CREATE DATABASE node1;
      CREATE DATABASE node2;
      CREATE DATABASE node3;

volumes:
  archive:
  postgres:
  node1:
  node2:
  node3:
