# Three nodes on one machine, to try Holdfast out: docker compose -f deploy/docker/compose.yaml up --build
#
# They have the ports of `holdfast dev`, so every command and example finds them. Not for production: there is no TLS, and with
# --bootstrap three lost volumes would silently become a new cluster.
name: holdfast

x-node: &node
  # The service `secret` builds it for all. No registry has it.
  image: holdfast-untrained
  pull_policy: never
  working_dir: /etc/holdfast
  # Also after a restart of Docker. --stay-down keeps a node off a failed disk.
  restart: unless-stopped
  stop_grace_period: 90s
  depends_on:
    secret: { condition: service_completed_successfully }
  # The image has no curl.
  healthcheck:
    test: [CMD, bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/7111 && printf "GET /readyz HTTP/1.0\r\n\r\n" >&3 && grep -q "^HTTP/1.. 200" <&3']
    interval: 5s
    start_period: 1m

services:
  # Makes both secrets once. In a node, this prints an operator's key:
  #   holdfast key root --secret-file /run/holdfast/access.secret
  secret:
    image: holdfast-untrained
    build: { context: ../.., dockerfile: deploy/docker/Dockerfile, args: { TRAINED: "no" } }
    pull_policy: build
    working_dir: /var/lib/holdfast
    entrypoint: [sh, -c, '(test -e access.secret || holdfast access init) && (test -e cluster.secret || holdfast access init cluster.secret >/dev/null)']
    volumes: ["secret:/var/lib/holdfast"]
  node-1:
    <<: *node
    command: serve --node 1 --data /var/lib/holdfast/node --bootstrap --stay-down
    ports: ["127.0.0.1:7110:7110", "127.0.0.1:7111:7111"]
    volumes: ["node-1:/var/lib/holdfast", "secret:/run/holdfast:ro", "./cluster.toml:/etc/holdfast/cluster.toml:ro"]
  node-2:
    <<: *node
    command: serve --node 2 --data /var/lib/holdfast/node --bootstrap --stay-down
    ports: ["127.0.0.1:7120:7110", "127.0.0.1:7121:7111"]
    volumes: ["node-2:/var/lib/holdfast", "secret:/run/holdfast:ro", "./cluster.toml:/etc/holdfast/cluster.toml:ro"]
  node-3:
    <<: *node
    command: serve --node 3 --data /var/lib/holdfast/node --bootstrap --stay-down
    ports: ["127.0.0.1:7130:7110", "127.0.0.1:7131:7111"]
    volumes: ["node-3:/var/lib/holdfast", "secret:/run/holdfast:ro", "./cluster.toml:/etc/holdfast/cluster.toml:ro"]

volumes:
  secret:
  node-1:
  node-2:
  node-3:
