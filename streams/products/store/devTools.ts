import { freeze } from 'immer'
import {
  BehaviorSubject,
  combineLatest,
  distinctUntilChanged,
  endWith,
  finalize,
  ignoreElements,
  map,
  type Observable,
  scan,
  skip,
  type Unsubscribable,
} from 'rxjs'
import { having, optional, text, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import type { IterableObservable } from '../../base/rx/iterable.js'
import type { Store } from './createStore.js'
import type { ConnectedStore } from './page/connectStore.js'
import { applyPatches } from '../../../src/values/applyPatches.js'
import { untilStopped } from './read/stateReader.js'
import { type State, tablesIn, withTables } from '../../../src/values/state.js'
import { fromJson, toJson } from '../../../src/values/json.js'

/**
 * A message from the Redux DevTools extension: a button was pressed. `state` is a state that it was sent, as
 * JSON.
 */
export interface DevToolsMessage {
  readonly type: string
  readonly payload?: unknown
  readonly state?: string
}

/** A connection to the extension, as its `connect` makes it. */
export interface DevToolsConnection {
  /** Begins the list with a state. */
  init(state: unknown): void
  /** Adds an action, and the state after it. */
  send(action: unknown, state: unknown): void
  /** Shows a sentence to the reader. */
  error(message: string): void
  /** Calls `listener` for each message. */
  subscribe(listener: (message: DevToolsMessage) => void): unknown
  /** Ends all listeners. */
  unsubscribe(): void
}

/**
 * The part of the extension that is used.
 *
 * @example
 * const silent: DevToolsExtension = {
 *   connect: () => ({ init: noop, send: noop, error: noop, subscribe: noop, unsubscribe: noop }),
 * }
 * devTools(store, { extension: silent })
 */
export interface DevToolsExtension {
  /** Opens a connection for one store. */
  connect(options: {
    /** The title of the store in the extension. */
    readonly name: string
    /** The number of commands that the extension keeps. */
    readonly maxAge: number
    /** The controls of the extension, each of which is switched on or off. */
    readonly features: Readonly<Record<string, boolean>>
  }): DevToolsConnection
}

/**
 * The options of `devTools`.
 *
 * @example
 * const showIn = (extension: DevToolsExtension) => {
 *   const options: DevToolsOptions = { name: 'shop', maxAge: 200, extension }
 *   return devTools(store, options)
 * }
 */
export interface DevToolsOptions {
  /** The name of the store in the extension. Default: the id of the server, or `page`. */
  readonly name?: string
  /** The commands that the extension keeps. Default 50. */
  readonly maxAge?: number
  /** Default: `globalThis.__REDUX_DEVTOOLS_EXTENSION__`. */
  readonly extension?: DevToolsExtension
}

/**
 * The connection of a store to the Redux DevTools extension. `unsubscribe` ends it.
 *
 * @example
 * const tools: DevTools<{ readonly counter: number }> = devTools(store)
 * tools.view$.subscribe(({ counter }) => console.log(counter))
 * tools.unsubscribe()
 */
export interface DevTools<S> extends Unsubscribable {
  /** Emits the state that you have selected in the extension, or else the current state. Replays the latest value. */
  readonly view$: IterableObservable<S>
}

/**
 * Shows each command of a store, and the state after it, in the Redux DevTools extension. Time travel changes only
 * `view$`, and never the replicated state. Without the extension, `view$` is `state$`. Throws `InvalidOption`.
 *
 * @example
 * const { view$ } = devTools(store, { name: 'shop' })
 * view$.subscribe(({ counter }) => console.log(counter)) // draw this in place of `state$`
 */
export const devTools = <S extends object>(store: Store<S> | ConnectedStore<S>, options: DevToolsOptions = {}): DevTools<S> => {
  having('getState', 'select')('store', store)
  const installed = (globalThis as { readonly __REDUX_DEVTOOLS_EXTENSION__?: DevToolsExtension }).__REDUX_DEVTOOLS_EXTENSION__
  const defaults = { name: 'id' in store ? store.id : 'page', maxAge: 50, extension: installed }
  const { name, maxAge, extension } = checked(options, defaults, { name: text, maxAge: whole(2), extension: optional(having('connect')) })
  if (extension === undefined) return { view$: store.state$, unsubscribe: () => undefined }

  const past$ = new BehaviorSubject<S | null>(null)
  const connection = extension.connect({ name, maxAge, features: { jump: true, export: true, pause: true } })
  let latest = store.getState()
  connection.init(shown(latest))
  const showing = shownBy(store)
    .pipe(
      finalize(() => {
        connection.unsubscribe()
        past$.next(null)
      }),
    )
    .subscribe(({ action, state }) => {
      latest = state
      connection.send(shown(action), shown(state))
    })

  /** With the last state in the list, the view follows the store again. */
  const travel = (text: string): void => {
    const chosen = withTables(freeze(fromJson(text) as State, true), tablesIn(store.getInitialState() as State)) as S
    past$.next(toJson(chosen) === toJson(latest) ? null : chosen)
  }
  const beginAnew = (): void => {
    connection.init(shown(latest))
    past$.next(null)
  }
  connection.subscribe((message) => {
    const asked = askedBy(message)
    if (asked === null) return
    if (asked === 'COMMIT') return beginAnew()
    if (!asked.startsWith('JUMP_TO_')) return connection.error(`${asked} is refused: ${why}`)
    try {
      travel(String(message.state))
    } catch {
      connection.error('This state cannot be shown: its text is damaged.')
    }
  })

  const stopped$ = store.state$.pipe(ignoreElements(), endWith(null))
  const view$ = combineLatest([store.state$, past$]).pipe(
    map(([present, past]) => past ?? present),
    distinctUntilChanged(),
  )
  return { view$: untilStopped(view$, stopped$), unsubscribe: () => showing.unsubscribe() }
}

const why = 'all servers agreed on this state. To change it, dispatch a command in your program.'

/** The button that was pressed; null if there is nothing to do. The extension pauses by itself. */
const askedBy = ({ type, payload }: DevToolsMessage): string | null => {
  if (type === 'ACTION') return 'DISPATCH'
  const button = type === 'DISPATCH' ? (payload as { readonly type?: unknown } | undefined)?.type : null
  return typeof button === 'string' && button !== 'PAUSE_RECORDING' ? button : null
}

/** As plain JSON: the extension would show a `Uint8Array` as an object with a key for each byte. */
const shown = (value: unknown): unknown => JSON.parse(toJson(value)) as unknown

interface Shown<S> {
  readonly action: { readonly type: string }
  readonly state: S
}

/** The store's changes from now on. A page gets changes, and not the commands that made them. */
const shownBy = <S extends object>(store: Store<S> | ConnectedStore<S>): Observable<Shown<S>> => {
  if (!('patches$' in store))
    return store.state$.pipe(
      skip(1),
      map((state) => ({ action: { type: 'changed' }, state })),
    )
  const present: Shown<S> = { action: { type: '' }, state: store.getState() }
  return store.patches$.pipe(
    scan(({ state }, { command, index, problem, patches }) => {
      const action = { ...(command ?? { type: 'replaced' }), index, ...(problem !== null && { problem }) }
      return { action, state: { ...store.getInitialState(), ...applyPatches(state, patches) } }
    }, present),
  )
}
