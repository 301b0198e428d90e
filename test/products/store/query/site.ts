import { createServer } from 'node:http'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { afterEach } from '@jest/globals'
import { type Observable, Subscription } from 'rxjs'
import { WebSocket } from 'ws'
import { type Command, type ConnectOptions, connectStore, type Queries, remoteQueries } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { serveStore, type ServeStoreOptions } from '../../../../streams/ws.js'
import { ids, storeCluster } from '../cluster.js'
import { issue, queries, slices as workSlices, type State, work } from './work.js'

let lifetime = new Subscription()
afterEach(() => {
  lifetime.unsubscribe()
  lifetime = new Subscription()
})

const pair = (): ReadonlyArray<Duplex> => {
  const ends: Duplex[] = [1, 0].map((other) => {
    const deliver = (bytes: unknown, done: () => void): void =>
      queueMicrotask(() => {
        ends[other]!.push(bytes)
        done()
      })
    const end = new Duplex({ read: () => undefined, write: (bytes, _, done) => deliver(bytes, done), final: (done) => deliver(null, done) })
    return end.on('close', () => ends[other]!.destroy())
  })
  return ends
}

/** All that a stream has emitted, and its last value. */
export const recorded = <T>(value$: Observable<T>) => {
  const all: T[] = []
  const subscription = value$.subscribe((value) => all.push(value))
  return { all, now: () => all.at(-1)!, end: () => subscription.unsubscribe() }
}

/**
 * Three servers with queries, in virtual time, with real WebSockets over links in memory. Ann and Ben are members of
 * acme, which has the open issues a to e with the ranks 10 to 50. A token is the id of its user.
 * `blockedMs` moves the wall clock, as a slow function does. `clockErrors` moves that of one server.
 */
export const site = async <Q extends Queries<State, { id: string }> = typeof queries>(
  options: Partial<Omit<ServeStoreOptions<State, string, string | null>, 'queries'>> & { readonly queries?: Q | undefined } = {},
  blockedMs = (): number => 0,
  moreSlices = {},
) => {
  const slices = { ...workSlices, ...moreSlices }
  const cluster = storeCluster(slices)
  const scheduler = Object.assign(cluster.scheduler, { wallNow: () => cluster.scheduler.now() + blockedMs() })
  const clockErrors = new Map<string, number>()
  const clockAt = (id: string) => ({
    now: () => scheduler.now(),
    wallNow: () => scheduler.wallNow() + (clockErrors.get(id) ?? 0),
    schedule: scheduler.schedule.bind(scheduler),
  })
  const warnings: string[] = []
  const servers = new Map(ids.map((id) => [id, createServer()]))
  for (const id of ids) cluster.start(id, { scheduler: clockAt(id) })
  cluster.run(1_000)
  // Tests search the wire for short words, which the signatures of a random key would spell now and then.
  internalsOfStore(cluster.store('n1')).execute({ _tag: 'PagesKey', key: 'the same in each run' }).subscribe()
  cluster.run(500)
  for (const [id, server] of servers) {
    const store = cluster.store(id)
    const defaults = { authenticate: (token: string | null) => token, view: () => ({}), mayDispatch: () => true, queries }
    const onTrouble = (warning: string): void => void warnings.push(warning)
    serveStore(store, { server, hostNames: [id], scheduler: clockAt(id), onTrouble, ...defaults, ...(options as object) }).subscribe()
    lifetime.add(() => store.kill())
  }
  const run = async (ms = 100): Promise<void> => {
    for (let left = ms; left > 0; left -= 5) {
      cluster.run(5)
      await nextTurn()
    }
  }
  const dispatch = (...commands: ReadonlyArray<Command>): Promise<void> => {
    for (const command of commands) cluster.store('n1').dispatch(command as never)
    return run()
  }
  cluster.run(500)
  const five = Object.fromEntries(['a', 'b', 'c', 'd', 'e'].map((id, i) => [id, issue(10 * (i + 1))]))
  await dispatch(work.joined(['acme', 'ann']), work.joined(['acme', 'ben']), work.filed(five))

  /** After each cut the page goes to the next server. */
  const open = (token: string | (() => string), own: Partial<Omit<ConnectOptions<typeof slices>, 'queries'>> = {}) => {
    const wire = { heard: '', said: '', isDown: false, isDeaf: false, isMute: false, holdsCommands: false, cut: (): void => undefined }
    const connect = (url: string): Socket => {
      const [near, far] = pair()
      wire.cut = () => void near!.destroy()
      servers.get(new URL(url).hostname)!.emit('connection', far)
      return near as Socket
    }
    class Linked extends WebSocket {
      constructor(url: string) {
        if (wire.isDown) throw new Error('offline')
        super(url, { createConnection: () => connect(url) })
        this.on('message', (data: Buffer) => (wire.heard += data.toString()))
      }

      override emit(event: string, ...args: unknown[]): boolean {
        return (wire.isDeaf && event === 'message') || super.emit(event, ...args)
      }

      override send(text: string): void {
        if (wire.isMute) return
        wire.said += text
        if (!wire.holdsCommands || !text.includes('"Propose"')) super.send(text)
      }
    }
    const url = ids.map((id) => `ws://${id}`)
    const tuning = { webSocket: Linked, scheduler, random: () => 0, reconnectMs: { min: 10, max: 10 } }
    const page = connectStore({ url, slices, token, queries: remoteQueries<Q>(), ...tuning, ...own })
    lifetime.add(() => void page.close())
    const goOffline = (): Promise<void> => {
      wire.isDown = true
      wire.cut()
      return run(20)
    }
    const goOnline = (): Promise<void> => {
      Object.assign(wire, { isDown: false, heard: '', said: '' })
      return run()
    }
    return Object.assign(page, { wire, goOffline, goOnline })
  }
  return { cluster, store: cluster.store('n1'), warnings, clockErrors, run, dispatch, open }
}
