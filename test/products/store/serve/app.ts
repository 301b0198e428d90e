import { afterEach } from '@jest/globals'
import { firstValueFrom, Subscription } from 'rxjs'
import { WebSocket } from 'ws'
import { z } from 'zod'
import { memoryNetwork, memoryStorage } from '../../../../streams/index.js'
import {
  answer,
  type ConnectOptions,
  connectStore,
  createStore,
  decline,
  type PageSocket,
  slice,
  type StateOf,
} from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { type Authenticated, serveStore, type ServeStoreOptions, type StoreListening, where } from '../../../../streams/ws.js'
import { until } from './cluster.js'
import { ignoreStalls } from '../../../stalls.js'

export interface Note {
  text: string
  owner: string | null
  readers: string[]
}

let stamps = 0

/** Notes with owners. A command that is reduced twice adds its note twice. */
export const notes = slice({
  name: 'notes',
  initial: [] as Note[],
  reducers: (reducer) => ({
    added: reducer(z.string().trim(), (draft, text, { user }) => void draft.push({ text, owner: user, readers: [] })),
    shared: reducer(z.object({ text: z.string(), readers: z.array(z.string()) }), (draft, { text, readers }, { user }) => {
      const note = draft.find((one) => one.text === text && one.owner === user)
      if (note === undefined) return decline('not yours')
      note.readers = readers
      return answer(readers.length)
    }),
    /** Its schema has another output each time. */
    stamped: reducer(
      z.null().transform(() => `stamp ${++stamps}`),
      (draft, text, { user }) => answer(draft[draft.push({ text, owner: user, readers: [] }) - 1]!.text),
    ),
    failed: reducer((draft) => {
      throw new Error(JSON.stringify(draft))
    }),
  }),
})

export const internal = slice({ name: 'internal', initial: 'only-for-servers', reducers: {} })
const slices = { notes, internal }
export type AppState = StateOf<typeof slices>

export const textsOf = (state: { readonly notes: ReadonlyArray<Note> }): ReadonlyArray<string> => state.notes.map(({ text }) => text)

/** A token is the id of its user. */
export const access: Partial<ServeStoreOptions<AppState, string, Authenticated>> = {
  authenticate: (token) => token,
  view: (state, user) => ({ notes: where(state.notes, ['owner', 'readers'], user!.id) }),
  mayDispatch: () => true,
}

/** The sockets of one page. It loses what the test wants it to lose. */
export const wireTap = () => {
  const tap = {
    heard: '',
    said: [] as string[],
    isOffline: false,
    /** True if the connection is cut at this message, which is then lost. */
    losesSaid: (_: string): boolean => false,
    losesHeard: (_: string): boolean => false,
    cut: (): void => undefined,
  }
  class Tapped extends WebSocket {
    private isCut = false

    constructor(url: string) {
      if (tap.isOffline) throw new Error('offline')
      super(url)
      tap.cut = () => {
        this.isCut = true
        this.terminate()
      }
    }

    override emit(type: string, ...args: unknown[]): boolean {
      if (type !== 'message') return super.emit(type, ...args)
      tap.heard += String(args[0])
      if (tap.losesHeard(String(args[0]))) tap.cut()
      return !this.isCut && super.emit(type, ...args)
    }

    override send(text: string): void {
      tap.said.push(text)
      if (tap.losesSaid(text)) tap.cut()
      else super.send(text)
    }
  }
  return Object.assign(tap, { webSocket: Tapped as new (url: string) => PageSocket })
}

let lifetime = new Subscription()
export const endApps = (): void => {
  lifetime.unsubscribe()
  lifetime = new Subscription()
}
afterEach(endApps)

interface AppOptions {
  maxCommandBytes?: number
  /** For a test that searches the wire for short words, which the signatures of a random key spell now and then. */
  key?: string
}

/** Servers with users, over real sockets. They and their pages end with the test. */
export const app = async (options: typeof access = {}, cluster = ['n1'], { key, ...own }: AppOptions = {}) => {
  ignoreStalls()
  const network = memoryNetwork()
  const warnings: string[] = []
  const stores = cluster.map((id) => createStore({ id, network: network.join(id), storage: memoryStorage(cluster), slices, ...own }))
  const urls = await Promise.all(
    stores.map(async (store) => {
      store.start()
      lifetime.add(() => store.kill())
      if (key !== undefined) await firstValueFrom(internalsOfStore(store).execute({ _tag: 'PagesKey', key }))
      const served$ = serveStore(store, {
        port: 0,
        authenticate: () => true,
        onTrouble: (warning) => warnings.push(warning),
        ...access,
        ...options,
      })
      return `ws://127.0.0.1:${(await new Promise<StoreListening>((resolve) => lifetime.add(served$.subscribe(resolve)))).port}`
    }),
  )
  const open = (token: ConnectOptions<typeof slices>['token'] & {}, own: Partial<ConnectOptions<typeof slices>> = {}, tap = wireTap()) => {
    const page = connectStore({ url: urls, slices, token, webSocket: tap.webSocket, reconnectMs: { min: 2, max: 20 }, ...own })
    lifetime.add(() => void page.close())
    return Object.assign(page, {
      tap,
      is: (tag: string) => until(page.connection$, ({ _tag }) => _tag === tag),
      shows: (...texts: string[]) => until(page.state$, (state) => textsOf(state).join() === texts.join()),
    })
  }
  return { store: stores[0]!, url: urls[0]!, warnings, open }
}
