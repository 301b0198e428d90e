# Three servers of `rxraft serve` on one machine (docs/kv/service.md):
#   echo SECRET=$(openssl rand -hex 32) > .env && docker compose up
# When the three run, found the cluster, by hand and once:
#   docker compose exec n1 rxraft found
name: rxraft

x-replica: &replica
  build: { context: ../.., dockerfile: examples/service/Dockerfile }
  restart: unless-stopped
  read_only: true
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:7401/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 10s

x-environment: &environment
  RXRAFT_AUTOPILOT: 'true'
  RXRAFT_PEERS: n1=n1:7501/7401,n2=n2:7501/7401,n3=n3:7501/7401
  RXRAFT_LISTEN: '::' # IPv6 and IPv4, or IPv4 alone where IPv6 is off
  RXRAFT_HOST_NAMES: localhost
  RXRAFT_ETCD_PORT: '2379'
  RXRAFT_DATA: /var/lib/rxraft/data
  RXRAFT_SECRET: ${SECRET:?make one with openssl rand -hex 32}
  RXRAFT_INSECURE: 'true' # clients have no TLS: this machine and the containers of this network may read and write

services:
  n1:
    <<: *replica
    environment: { <<: *environment, RXRAFT_ID: n1 }
    ports: ['127.0.0.1:7401:7401', '127.0.0.1:7601:2379']
    volumes: ['n1:/var/lib/rxraft']
  n2:
    <<: *replica
    environment: { <<: *environment, RXRAFT_ID: n2 }
    ports: ['127.0.0.1:7402:7401', '127.0.0.1:7602:2379']
    volumes: ['n2:/var/lib/rxraft']
  n3:
    <<: *replica
    environment: { <<: *environment, RXRAFT_ID: n3 }
    ports: ['127.0.0.1:7403:7401', '127.0.0.1:7603:2379']
    volumes: ['n3:/var/lib/rxraft']

volumes: { n1: {}, n2: {}, n3: {} }
