# Three replicas of app.mjs on one machine (docs/production.md):
#   echo SECRET=$(openssl rand -hex 32) > .env && docker compose up
# When the three run, found the cluster, by hand and once:
#   docker compose exec n1 sh -c 'RXRAFT_SECRET=$SECRET node_modules/.bin/rxraft found --replicas $PEERS'
name: app

x-replica: &replica
  build: { context: ../.., dockerfile: examples/app/Dockerfile }
  restart: unless-stopped
  read_only: true
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:3000/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 10s

x-environment: &environment
  PEERS: n1,n2,n3
  DATA: /data/replica
  ARCHIVE: /archive/app # the replicas share this volume: put it on another disk
  SECRET: ${SECRET:?make one with openssl rand -hex 32}

services:
  n1:
    <<: *replica
    environment: { <<: *environment, ID: n1 }
    ports: ['127.0.0.1:3001:3000', '127.0.0.1:9461:9464']
    volumes: ['n1:/data', 'archive:/archive']
  n2:
    <<: *replica
    environment: { <<: *environment, ID: n2 }
    ports: ['127.0.0.1:3002:3000', '127.0.0.1:9462:9464']
    volumes: ['n2:/data', 'archive:/archive']
  n3:
    <<: *replica
    environment: { <<: *environment, ID: n3 }
    ports: ['127.0.0.1:3003:3000', '127.0.0.1:9463:9464']
    volumes: ['n3:/data', 'archive:/archive']

volumes: { n1: {}, n2: {}, n3: {}, archive: {} }
