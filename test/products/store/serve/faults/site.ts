import * as t from 'io-ts'
import { createServer } from 'node:http'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { interval, type SchedulerLike, Subscription } from 'rxjs'
import { WebSocket } from 'ws'
import type { ServeStoreOptions } from '../../../../../streams/products/store/serve/options.js'
import { serveStore } from '../../../../../streams/products/store/serve/serveStore.js'
import type { WaitOptions } from '../../../../../streams/base/abort.js'
import { internalsOfStore } from '../../../../../streams/products/store/internals.js'
import { connectStore } from '../../../../../streams/products/store/page/connectStore.js'
import type { ConnectOptions } from '../../../../../streams/products/store/page/options.js'
import { reducer } from '../../../../../src/products/store/reduce/reducer.js'
import { slice } from '../../../../../streams/products/store/define/slice.js'
import { ids, storeCluster } from '../../cluster.js'

export const list = slice({
  name: 'list',
  initial: [] as string[],
  reducers: { added: reducer(t.string, (draft: string[], text) => void draft.push(text)) },
})

const tickMs = 20

/** A link between a page and its server, with the faults that a story may turn on. */
const soundLink = () => ({
  bytesPerTick: Infinity,
  isDeaf: false,
  isStalled: false,
  hasBuffer: true,
  cut: (): void => undefined,
  rewrite: (text: string): string | null => text,
  /** Gets the bytes at the moment at which the server writes them. */
  onServerWrite: (_: string): void => undefined,
})
type Link = ReturnType<typeof soundLink>

/** Three servers and their pages, with real WebSockets over links in memory, in virtual time. */
export class Site {
  readonly cluster = storeCluster({ list })
  readonly lifetime = new Subscription()
  readonly servers = new Map(ids.map((id) => [id, createServer()]))
  /** For a server whose line takes time: each action waits a millisecond at least. */
  readonly slowScheduler: SchedulerLike = {
    now: () => this.cluster.scheduler.now(),
    schedule: (work: never, delay = 0, state?: never) => this.cluster.scheduler.schedule(work, Math.max(1, delay), state),
  }

  start(optionsOf: (id: string) => Partial<ServeStoreOptions<unknown, string, string | boolean>> = () => ({})): void {
    const { cluster, lifetime } = this
    // A story awaits between its steps. Without a wall clock, `close()` would watch that time by a real timer.
    Object.assign(cluster.scheduler, { wallNow: () => cluster.scheduler.now() })
    for (const [id, server] of this.servers) {
      const store = cluster.start(id)
      serveStore(store, { server, hostNames: [id], scheduler: cluster.scheduler, authenticate: () => true, ...optionsOf(id) }).subscribe()
      lifetime.add(() => store.kill())
    }
    cluster.run(2_000)
  }

  /** Lets time pass until it is so, or the time is up. */
  async run(ms: number, isSo = (): boolean => false): Promise<void> {
    for (let left = ms; left > 0 && !isSo(); left -= tickMs) {
      this.cluster.run(tickMs)
      await nextTurn()
    }
  }

  /** With a key, it begins a new history. */
  expireSessions(recovery?: { pagesKey: string }): void {
    internalsOfStore(this.cluster.store('n1'))
      .execute({ _tag: 'Expire', unusedSince: 1_000, limit: 10, ...recovery })
      .subscribe()
  }

  texts(): ReadonlyArray<string> {
    return this.cluster.store('n2').getState().list
  }

  /** A page that tries these servers in order. */
  open(hosts: ReadonlyArray<string>, options: Partial<ConnectOptions<{ list: typeof list }>> = {}) {
    const link = soundLink()
    const connect = (url: string): Socket => this.connect(url, link)
    class Linked extends WebSocket {
      constructor(url: string) {
        super(url, { createConnection: () => connect(url) })
      }

      override send(given: string): void {
        const text = link.rewrite(given)
        if (text !== null) super.send(text)
      }

      override emit(type: string, ...args: unknown[]): boolean {
        return !(link.isDeaf && type === 'message') && super.emit(type, ...args)
      }
    }
    const url = hosts.map((host) => `ws://${host}`)
    const page = connectStore({ url, slices: { list }, webSocket: Linked, scheduler: this.cluster.scheduler, random: () => 0, ...options })
    this.lifetime.add(() => void page.close())
    const reasons: string[] = []
    page.connection$.subscribe((connection) => connection._tag === 'Waiting' && reasons.push(connection.reason))
    const endings: Record<string, string> = {}
    const isSettled = (): boolean => page.connection.getState()._tag === 'Following' && page.status.getState().pending === 0
    return {
      ...page,
      link,
      reasons,
      endings,
      add: (text: string, how?: WaitOptions) =>
        page.dispatch(list.added(text), how).progress$.subscribe(({ _tag }) => (endings[text] = _tag)),
      settle: () => this.run(30_000, isSettled),
    }
  }

  /** A socket without a page. */
  openBare(host: string): { readonly socket: WebSocket; readonly link: Link } {
    const [url, link] = [`ws://${host}`, soundLink()]
    return { socket: new WebSocket(url, { createConnection: () => this.connect(url, link) }), link }
  }

  private connect(url: string, link: Link): Socket {
    const [near, far] = this.pair(link)
    link.cut = () => void near!.destroy()
    this.servers.get(new URL(url).hostname)!.emit('connection', far)
    return near as Socket
  }

  /**
   * With a buffer, the link takes all bytes at once, as a proxy does. It hands them on at its own speed. Stalled, it
   * fills up.
   */
  private pair(link: Link): ReadonlyArray<Duplex> {
    const ends: Duplex[] = [1, 0].map((other) => {
      let waiting = Buffer.alloc(0)
      const writes: Array<() => void> = []
      const end = new Duplex({
        read: () => undefined,
        write: (bytes: Buffer, _, done) => {
          if (other === 0) link.onServerWrite(bytes.toString())
          waiting = Buffer.concat([waiting, bytes])
          if (!link.hasBuffer) writes.push(done)
          else if (!link.isStalled || bytes.length < 1_000) done()
        },
      })
      const ticking = interval(tickMs, this.cluster.scheduler).subscribe(() => {
        const bytes = waiting.subarray(0, link.bytesPerTick)
        waiting = waiting.subarray(bytes.length)
        if (bytes.length > 0) ends[other]!.push(bytes)
        else if (end.destroyed || end.writableEnded) ticking.unsubscribe()
        if (waiting.length === 0) writes.shift()?.()
      })
      ticking.add(() => ends[other]!.destroy())
      this.lifetime.add(ticking)
      return end
    })
    return ends
  }
}

/** A story fails with an assertion. */
export type Story = (site: Site) => Promise<void>

export const play = async (story: Story): Promise<void> => {
  const site = new Site()
  await story(site).finally(() => site.lifetime.unsubscribe())
}
