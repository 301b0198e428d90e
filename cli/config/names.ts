/* The settings by name, without their codecs: `rxraft --help` needs only these. */

/** The placeholder for the value of a setting, and its description. */
export interface Described {
  /** Null for a setting that is on or off. */
  readonly value: string | null
  /** True for a setting that is on by default. Its flag begins with `--no-`. */
  readonly isOn?: boolean
  readonly help: string
}

export const described = {
  id: { value: 'NAME', help: 'the name of this server, one of --peers' },
  cluster: { value: 'NAME', help: 'the name of the cluster (default: derived from --peers; with --autopilot: rxraft)' },
  peers: { value: 'LIST', help: 'all servers of the cluster: n1=HOST:PEER-PORT/HTTP-PORT,n2=…' },
  autopilot: { value: null, help: 'join and heal the cluster without `init`. --peers names the founders' },
  mayFound: { value: null, isOn: true, help: 'with --autopilot: wait for `rxraft found` even if all of --peers are on loopback' },
  heal: { value: null, help: 'let the leader admit and replace members, also in a cluster that `init` made' },
  address: { value: 'ADDRESS', help: 'with --autopilot: HOST:PEER-PORT/HTTP-PORT of a server that --peers does not name' },
  secretFile: { value: 'FILE', help: 'the secret that all servers share, in place of certificates (default: RXRAFT_SECRET)' },
  data: { value: 'DIR', help: 'data directory' },
  listen: { value: 'HOST', help: 'address to listen on (default: the own HOST in --peers)' },
  hostNames: { value: 'LIST', help: 'more host names that clients use for this server, besides those in --peers' },
  peerCa: { value: 'FILE', help: 'with TLS between servers: the authority that signed the certificates of all' },
  peerCert: { value: 'FILE', help: 'certificate of this server for the others; it has --id as DNS name' },
  peerKey: { value: 'FILE', help: 'private key of --peer-cert' },
  cert: { value: 'FILE', help: 'certificate of this server or client, for HTTPS. With --replicas: that of a member' },
  key: { value: 'FILE', help: 'private key of --cert' },
  clientCa: { value: 'FILE', help: 'accept only clients with a certificate of this authority' },
  ca: { value: 'FILE', help: 'for TLS: the authority that signed the certificates of the servers (default: --peer-ca)' },
  users: { value: 'FILE', help: 'the users of the service, their tokens and rights (docs/kv/security.md)' },
  corsOrigins: { value: 'LIST', help: 'origins whose pages may read and write: https://app.example.org,…' },
  dashboard: { value: null, isOn: true, help: 'turn off the dashboard at / (docs/monitoring.md)' },
  token: { value: 'TEXT', help: 'the token of the user. Better use RXRAFT_TOKEN, because other users can see the flags of a process' },
  user: { value: 'NAME', help: 'log in as this user of the store. The terminal asks for the password' },
  passwordFile: { value: 'FILE', help: 'file with the password of --user in its first line' },
  log: { value: 'FORM', help: 'print events as lines, also in a terminal: text or json' },
  etcdPort: { value: 'PORT', help: 'also serve clients of etcd on this port (docs/kv/etcd.md)' },
  etcdShards: { value: 'LIST', help: 'also serve shards as an etcd of their own: /registry/events/=2381 (docs/kv/shards.md)' },
  etcdProgressMs: { value: 'MS', help: 'interval of progress notifications for watches of such clients (default: 600000)' },
  etcdRequestBytes: { value: 'BYTES', help: 'the largest request of such a client (default: 1572864)' },
  shards: { value: 'LIST', help: 'key prefixes that get a group of their own: /users/,/events/ (docs/kv/shards.md)' },
  lostAfterMs: { value: 'MS', help: 'with shards: replace a machine that was silent so long; 0: never (default: 600000)' },
  servers: { value: 'N', help: 'servers in this process, up to 9 (default: 3, or as many as the data directory has)' },
  lost: { value: 'LIST', help: 'servers that were lost before the first election: n3 (docs/repairs.md)' },
  insecure: { value: null, help: 'allow connections of other machines without TLS' },
  storeUsers: { value: null, help: 'protect the ports for clients with the users of the store (docs/kv/security.md)' },
  openClients: { value: null, help: 'let everyone who reaches the ports for clients read and write' },
  endpoints: { value: 'LIST', help: 'servers to contact, HOST:PORT,… (default: those of --peers, or of `rxraft start`)' },
  replicas: { value: 'LIST', help: 'replicas of `openStore` or `openRaft` to contact, as in their `peers` (docs/tools.md)' },
  portBase: { value: 'PORT', help: 'HTTP on PORT + 1 to 3, peers on + 101 to 103, etcd on + 201 to 203 (default: 7400)' },
  group: { value: 'N', help: 'use only this group of a sharded store (docs/kv/shards.md)' },
  timeoutMs: { value: 'MS', help: 'time limit for a whole request' },
  heartbeatMs: { value: 'MS', help: 'time between two heartbeats of a leader (default: 100)' },
  electionTimeoutMs: { value: 'MIN-MAX', help: 'range of random election timeouts (default: 300-600)' },
  electionPriority: { value: 'N', help: 'from 0 to 100. A server with a lower one seldom leads (default: 100)' },
  state: { value: 'PLACE', help: 'keep the store in memory or on disk (default: as the data directory has it, else memory)' },
  snapshotEntries: { value: 'N', help: 'take a snapshot after N log entries (default: 100000, and half the last snapshot)' },
  snapshotBytes: { value: 'BYTES', help: 'or after this size of commands in the log (default: 64 MiB)' },
  quotaBytes: { value: 'BYTES', help: 'disk quota of the data directory. Beyond it, only deletes are accepted (default: none)' },
  recorderBytes: { value: 'BYTES', help: 'disk space for recorded steps, for `rxraft incident`. 0: none (default: 64 MiB)' },
  autoCompactionMode: { value: 'MODE', help: 'what --auto-compaction-retention counts: periodic or revision (default: periodic)' },
  autoCompactionRetention: {
    value: 'KEPT',
    help: 'keep old revisions for this time (30m; 1 is an hour), or this number of them (default: 0, keep all)',
  },
  historyRevisions: { value: 'N', help: 'keep only N old revisions (0: none), and those of --history-ms' },
  historyMs: { value: 'MS', help: 'keep old revisions only for this time, and those of --history-revisions' },
  hashCheckMs: { value: 'MS', help: 'compare the keys of the servers at this interval; 0: never (default: 60000)' },
} as const satisfies Record<string, Described>

export type SettingName = keyof typeof described

export const settingNames = Object.keys(described) as ReadonlyArray<SettingName>

/** `portBase` is `RXRAFT_PORT_BASE` in the environment … */
export const variableOf = (name: SettingName): string => `RXRAFT_${name.replace(/[A-Z]/g, (c) => `_${c}`).toUpperCase()}`
/** … and `--port-base` on the command line. */
export const flagOf = (name: SettingName): string => `--${name.replace(/[A-Z]/g, (c) => `-${c.toLowerCase()}`)}`
