import { firstValueFrom, from, Subject } from 'rxjs'
import { certify, newAuthority } from '../cli/certificates/certificate.js'
import { type Entry, type Message, nodeId } from '../streams/core.js'
import { commandEntry } from '../src/raft/state/entry.js'
import type { NetworkEvent } from '../streams/index.js'
import { type Address, type Credentials, tcpNetwork } from '../streams/node.js'
import { logIndex, messageSeq, term } from '../src/raft/ids.js'
import { keepUnderWay, median } from './measure.js'

const host = '127.0.0.1'
const validity = { from: new Date(Date.now() - 3_600_000), until: new Date(Date.now() + 3_600_000) }
const [n1, n2] = [nodeId('n1'), nodeId('n2')]

interface Link {
  /** Has n1 send `entries` entries of 256 bytes and n2 acknowledge them; calls `done` then. */
  readonly exchange: (entries: number, done: () => void) => void
  readonly stop: () => void
}

/** Two networks in this process, over loopback. */
const link = async (credentials: Readonly<Record<string, Credentials>> | null): Promise<Link> => {
  const addresses: Record<string, Address> = { n1: { host, port: 1 }, n2: { host, port: 1 } }
  const waiting: (() => void)[] = []
  const join = async (id: string, onMessage: (message: Message, send: (message: Message) => void) => void) => {
    const tls = credentials?.[id] ?? null
    const incarnation = id.slice(1).repeat(32)
    const backoffMs = { min: 1, max: 20 }
    const network = tcpNetwork({ id, clusterId: 'bench', incarnation, listen: { host, port: 0 }, peers: addresses, tls, backoffMs })
    const message$ = new Subject<Message>()
    const send = (message: Message): void => message$.next(message)
    const tell = (event: NetworkEvent): void => {
      if (event._tag === 'Received') onMessage(event.message, send)
    }
    const run = from(network(message$)).subscribe(tell)
    addresses[id] = await firstValueFrom(network.listening$)
    return { network, send, run }
  }
  const one = { from: n2, to: n1, term: term(1), success: true, matchIndex: logIndex(1), conflict: null } as const
  const leader = await join('n1', () => waiting.shift()?.())
  const follower = await join('n2', (message, send) => {
    if (message._tag === 'AppendEntries') send({ _tag: 'AppendEntriesReply', ...one, re: message.seq })
  })
  const isConnected = async ({ network }: typeof leader): Promise<boolean> =>
    (await firstValueFrom(network.metrics$)).peers.every(({ sending, receiving }) => sending && receiving)
  while (!(await isConnected(leader)) || !(await isConnected(follower))) await new Promise((resolve) => setTimeout(resolve, 5))

  const entry = commandEntry(term(1), new Uint8Array(256))
  const first = {
    from: n1,
    to: n2,
    leaderId: n1,
    term: term(1),
    prevLogIndex: logIndex(0),
    prevLogTerm: term(0),
    leaderCommit: logIndex(0),
  } as const
  return {
    exchange: (entries, done) => {
      waiting.push(done)
      leader.send({ _tag: 'AppendEntries', ...first, seq: messageSeq(1), entries: Array<Entry>(entries).fill(entry) })
    },
    stop: () => [leader, follower].forEach(({ run }) => run.unsubscribe()),
  }
}

/** Exchanges per second without and with TLS, in turns: the median of each, and that of the ratios of neighbours. */
export const tls = async (): Promise<Record<string, Readonly<Record<'plain' | 'tls' | 'ratio', number>>>> => {
  const authority = await newAuthority('bench', validity)
  const credentialsOf = async (id: string): Promise<Credentials> => ({
    ca: authority.cert,
    ...(await certify(authority, { name: id, proves: [id] }, validity)),
  })
  const links = { plain: await link(null), tls: await link({ n1: await credentialsOf('n1'), n2: await credentialsOf('n2') }) }
  const rateOf = async ({ exchange }: Link, entries: number, inFlight: number, total: number): Promise<number> => {
    const startMs = performance.now()
    await keepUnderWay(inFlight, total, (done) => () => exchange(entries, done))
    return (total / (performance.now() - startMs)) * 1_000
  }
  const measured = async (entries: number, inFlight: number, total: number) => {
    const rounds: { readonly plain: number; readonly tls: number }[] = []
    for (let round = 0; round < 12; round++) {
      const plain = await rateOf(links.plain, entries, inFlight, total)
      rounds.push({ plain, tls: await rateOf(links.tls, entries, inFlight, total) })
    }
    const warm = rounds.slice(1)
    return {
      plain: Math.round(median(warm.map(({ plain }) => plain))),
      tls: Math.round(median(warm.map(({ tls }) => tls))),
      ratio: Number(median(warm.map(({ plain, tls }) => tls / plain)).toFixed(2)),
    }
  }
  const figures = {
    'one entry, 1 at a time': await measured(1, 1, 1_000),
    'one entry, 64': await measured(1, 64, 10_000),
    '64 entries, 16': await measured(64, 16, 2_000),
  }
  for (const one of Object.values(links)) one.stop()
  return figures
}
