# Three nodes with certificates. From the root of the checkout:
#   docker compose -f docker/compose-tls.yaml up --build
# Every start renews the certificates and keeps the CAs that signed them. A new cluster begins with deploy/policy.csv.
name: ledger-tls

x-image: &image
  build:
    context: ..
    dockerfile: docker/Dockerfile

x-node: &node
  <<: *image
  depends_on:
    certificates:
      condition: service_completed_successfully
  entrypoint: ['sh', '-c']
  # All nodes have the same command: Docker sets HOSTNAME.
  command:
    - >-
      exec ledger-node --node-name "$$HOSTNAME"
      --bootstrap-expect 3 --start-join-addrs node1:8301,node2:8301,node3:8301
      --bind-addr 0.0.0.0:8301 --advertise-addr "$$HOSTNAME:8301"
      --rpc-addr 0.0.0.0:8300 --advertise-rpc-addr "$$HOSTNAME:8300"
      --http-addr 0.0.0.0:8000
      --server-tls-cert-file "/mnt/certificates/certs/nodes/$$HOSTNAME/server.crt"
      --server-tls-key-file "/mnt/certificates/certs/nodes/$$HOSTNAME/server.key"
      --server-tls-ca-file "/mnt/certificates/certs/nodes/$$HOSTNAME/ca.crt"
      --peer-tls-cert-file "/mnt/certificates/certs/nodes/$$HOSTNAME/peer.crt"
      --peer-tls-key-file "/mnt/certificates/certs/nodes/$$HOSTNAME/peer.key"
      --peer-tls-ca-file "/mnt/certificates/certs/nodes/$$HOSTNAME/peer-ca.crt"
      --encrypt-key-file "/mnt/certificates/certs/nodes/$$HOSTNAME/gossip.key"
      --initial-policy-file /opt/ledger-node/policy.csv
  environment:
    # All nodes share this volume. See docs/archive.md for an archive on another machine.
    LEDGER_NODE_ARCHIVE_URL: /var/lib/ledger-archive
    # Set this in your shell if a node asks for it after you have copied its volume.
    LEDGER_NODE_CONFIRM: ${LEDGER_NODE_CONFIRM:-}
  stop_grace_period: 15s
  restart: unless-stopped

services:
  # Only this service mounts the private keys of the CAs. It copies each node's files to a volume of that node, and gives
  # node1 the certificate of the client `root` too.
  certificates:
    <<: *image
    # New volumes belong to root.
    user: root
    network_mode: none
    entrypoint: ['sh', '-ec']
    command:
      - |
        cd /var/lib/ledger-node
        ledger-node certs node node1=node1,localhost node2=node2,localhost node3=node3,localhost --dir certs
        ledger-node certs client root app reader prometheus --dir certs
        chown -R --reference=. certs
        cp -a --parents certs/nodes/node1 certs/clients/root /mnt/node1
        cp -a --parents certs/nodes/node2 /mnt/node2
        cp -a --parents certs/nodes/node3 /mnt/node3
    volumes:
      - certificates:/var/lib/ledger-node
      - node1-keys:/mnt/node1
      - node2-keys:/mnt/node2
      - node3-keys:/mnt/node3

  node1:
    <<: *node
    hostname: node1
    ports: ['127.0.0.1:8300:8300', '127.0.0.1:8000:8000']
    volumes: ['node1:/var/lib/ledger-node', 'archive:/var/lib/ledger-archive', 'node1-keys:/mnt/certificates:ro']

  node2:
    <<: *node
    hostname: node2
    ports: ['127.0.0.1:8310:8300', '127.0.0.1:8010:8000']
    volumes: ['node2:/var/lib/ledger-node', 'archive:/var/lib/ledger-archive', 'node2-keys:/mnt/certificates:ro']

  node3:
    <<: *node
    hostname: node3
    ports: ['127.0.0.1:8320:8300', '127.0.0.1:8020:8000']
    volumes: ['node3:/var/lib/ledger-node', 'archive:/var/lib/ledger-archive', 'node3-keys:/mnt/certificates:ro']

volumes:
  archive:
  certificates:
  node1:
  node1-keys:
  node2:
  node2-keys:
  node3:
  node3-keys:
