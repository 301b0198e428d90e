import { filter, firstValueFrom, timeout } from 'rxjs'
import { WebSocket } from 'ws'
import { connectStore, remoteQueries } from '../../streams/store.js'
import { table, tell } from '../report.js'
import { chat, type queriesOf, roomOf, rooms, users } from './chat.js'
import { conditionOf, leaderFirst, type Replica, withChatReplicas } from './chatReplicas.js'
import { until } from './children.js'
import { ask } from './front.js'
import { electionsBetween } from '../elections.js'

/* Live queries on three processes: 1,000 pages in 100 rooms, each with the last 50 messages of its room. */

type Figures = Record<string, number>

const [fewRows, rowsPerRequest] = [1_000, 100_000]
const writes = 300
const withinMs = 120_000

export const roomsSpeed = async ({ rows }: { readonly rows: number }): Promise<Record<string, Figures>> => {
  const all: Record<string, Figures> = {}
  const report = (title: string, figures: Figures): void => table(`store: ${title}`, (all[title] = figures), '')
  await withRooms(fewRows, async (pages, [, follower]) => report('a message, 1,000 rows', await message(pages, follower!, fewRows)))
  await withRooms(rows, async (pages, replicas) => {
    const [leader, follower, other] = replicas as [Replica, Replica, Replica]
    report(`a message, ${rows.toLocaleString('en')} rows`, await message(pages, follower, rows))
    report('a write that no query shows', await hiddenWrite(follower))
    const bytes = { 'at its replica': await pages[0]!.moveTo(follower), 'at another replica': await pages[0]!.moveTo(other) }
    report('a connection after no change, in bytes of messages in both directions', bytes)
    report('all pages move to the leader at once', await move(pages, leader, replicas))
  })
  return all
}

/** The first replica is the leader, and all pages are at the second. */
const withRooms = (rows: number, use: (pages: ReadonlyArray<Page>, replicas: ReadonlyArray<Replica>) => Promise<void>): Promise<void> =>
  withChatReplicas('queries', async (replicas) => {
    tell(`filling ${rows.toLocaleString('en')} rows`)
    for (let to = rowsPerRequest; to < rows + rowsPerRequest; to += rowsPerRequest) await ask(replicas[0]!.port, 'fill', Math.min(to, rows))
    await until('all replicas have all rows', async () => (await Promise.all(replicas.map(conditionOf))).every((one) => one.rows === rows))
    const ordered = await leaderFirst(replicas)
    const pages = Array.from({ length: users }, (_, n) => new Page(n, ordered[1]!))
    try {
      await Promise.all(pages.map((page) => page.has(String(rows - rooms + (page.n % rooms)))))
      await use(pages, ordered)
    } finally {
      for (const page of pages) page.store.close()
    }
  })

/** The figures of one write, from so many. The first third only warms up. */
const perWrite = async (replica: Replica, write: (i: number) => Promise<unknown>): Promise<Figures> => {
  const warming = writes / 3
  for (let i = 0; i < warming; i++) await write(i)
  const before = await conditionOf(replica)
  const times: number[] = []
  for (let i = warming; i < writes; i++) {
    const begunAt = performance.now()
    await write(i)
    times.push(Math.round(1_000 * (performance.now() - begunAt)))
  }
  const after = await conditionOf(replica)
  return {
    'runs of queries': (after.runs - before.runs) / times.length,
    'median µs': times.sort((a, b) => a - b)[times.length >> 1]!,
    'CPU µs at the replica': Math.round((after.cpuUs - before.cpuUs) / times.length),
  }
}

/** From the request of a message until the ten pages of its room show it. */
const message = (pages: ReadonlyArray<Page>, replica: Replica, rows: number): Promise<Figures> =>
  perWrite(replica, (i) => {
    const at = rows + i
    const shown = pages.filter(({ n }) => roomOf(n) === roomOf(at)).map((page) => page.has(String(at)))
    return Promise.all([...shown, ask(replica.port, 'post', at)])
  })

/** An edit of the oldest message of a room. */
const hiddenWrite = (replica: Replica): Promise<Figures> => perWrite(replica, (i) => ask(replica.port, 'edit', i % rooms))

const move = async (pages: ReadonlyArray<Page>, to: Replica, replicas: ReadonlyArray<Replica>): Promise<Figures> => {
  const [before] = await Promise.all(replicas.map(conditionOf))
  const begunAt = performance.now()
  await Promise.all(pages.map((page) => page.moveTo(to)))
  const ms = Math.round(performance.now() - begunAt)
  const after = await Promise.all(replicas.map(conditionOf))
  const most = (field: 'term' | 'longestTurnMs'): number => Math.max(...after.map((one) => one[field]))
  const cpuMs = Math.round((after[0]!.cpuUs - before!.cpuUs) / 1_000)
  return {
    'until all are live, ms': ms,
    'CPU ms at the leader': cpuMs,
    elections: electionsBetween(before!.term, most('term')),
    'longest turn ms': most('longestTurnMs'),
  }
}

/** A page behind a load balancer, which chooses its replica and counts its bytes. */
class Page {
  readonly store
  private readonly latest$
  private socket: WebSocket | undefined
  private bytes = 0

  constructor(
    readonly n: number,
    private replica: Replica,
  ) {
    const count = (data: unknown): void => void (this.bytes += Buffer.byteLength(data as string))
    const url = (): string => `ws://127.0.0.1:${this.replica.pagesPort}`
    const opened = (socket: WebSocket): void => void (this.socket = socket.on('message', count))
    const webSocket = class extends WebSocket {
      constructor() {
        super(url())
        opened(this)
      }

      override send(text: string): void {
        count(text)
        super.send(text)
      }
    }
    const queries = remoteQueries<ReturnType<typeof queriesOf>>()
    this.store = connectStore({ url: url(), slices: { chat }, token: `user-${n}`, webSocket, queries })
    this.latest$ = this.store.query$('latest', roomOf(n))
    this.latest$.subscribe()
  }

  /** Resolves when this message is the newest. */
  has(key: string): Promise<unknown> {
    return firstValueFrom(
      this.latest$.pipe(
        filter(({ value }) => value?.keys().next().value === key),
        timeout(withinMs),
      ),
    )
  }

  /** Resolves with the bytes until the result is live again. */
  async moveTo(replica: Replica): Promise<number> {
    const becomes = (tag: string): Promise<unknown> =>
      firstValueFrom(
        this.latest$.pipe(
          filter(({ _tag }) => _tag === tag),
          timeout(withinMs),
        ),
      )
    this.replica = replica
    this.socket!.terminate()
    await becomes('Stored')
    this.bytes = 0
    await becomes('Live')
    return this.bytes
  }
}
