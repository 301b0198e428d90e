import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { Subject } from 'rxjs'
import {
  devTools,
  type DevToolsExtension,
  type DevToolsMessage,
  type DevToolsOptions,
} from '../../../../streams/products/store/devTools.js'
import type { ConnectedStore } from '../../../../streams/products/store/page/connectStore.js'
import { reducer } from '../../../../src/products/store/reduce/reducer.js'
import { slice } from '../../../../streams/products/store/define/slice.js'
import { last, record } from '../../kv/server/cluster.js'
import { counter, storeCluster, todos } from '../cluster.js'

/** A value without a JSON of its own. */
const picture = slice({
  name: 'picture',
  initial: { bytes: new Uint8Array() as Uint8Array },
  reducers: {
    drawn: reducer(t.array(t.number), (draft: { bytes: Uint8Array }, bytes) => {
      draft.bytes = Uint8Array.from(bytes)
    }),
  },
})
const slices = { counter, picture, todos }

interface Item {
  readonly action: unknown
  /** As the extension keeps it. */
  readonly state: string
}

/** Keeps texts, as the extension does, and reports what its reader presses. */
const fakeExtension = () => {
  const message$ = new Subject<DevToolsMessage>()
  const list: Item[] = []
  const errors: string[] = []
  const asked: unknown[] = []
  const extension: DevToolsExtension = {
    connect: (options) => {
      asked.push(options)
      return {
        init: (state) => list.splice(0, list.length, { action: null, state: JSON.stringify(state) }),
        send: (action, state) => list.push({ action, state: JSON.stringify(state) }),
        error: (message) => errors.push(message),
        subscribe: (listener) => message$.subscribe(listener),
        unsubscribe: () => message$.complete(),
      }
    },
  }
  const press = (type: string, state?: string): void =>
    message$.next({ type: 'DISPATCH', payload: { type }, ...(state !== undefined && { state }) })
  return { extension, message$, list, errors, asked, press, jump: (i: number) => press('JUMP_TO_STATE', list.at(i)!.state) }
}

const started = (options: DevToolsOptions = {}) => {
  const cluster = storeCluster(slices)
  cluster.startAll()
  cluster.run(2_000)
  const fake = fakeExtension()
  const store = cluster.leader()
  const tools = devTools(store, { extension: fake.extension, ...options })
  return { ...fake, cluster, store, tools, views: record(tools.view$).values }
}

describe('the Redux DevTools extension', () => {
  it('gets each command with the state after it, also those of one batch, and bytes as text', () => {
    const { cluster, store, list, asked } = started({ name: 'shop', maxAge: 7 })
    store.dispatch(counter.added(1))
    store.dispatch(counter.added(2))
    store.dispatch(picture.drawn([1, 2]))
    store.dispatch(todos.added({ id: 'a', text: '' }))
    store.dispatch(todos.added({ id: 'a', text: '' }))
    cluster.run(1_000)
    expect(asked).toEqual([{ name: 'shop', maxAge: 7, features: { jump: true, export: true, pause: true } }])
    const states = list.map(({ state }) => JSON.parse(state) as { readonly counter: number; readonly picture: { readonly bytes: unknown } })
    expect(states.map((state) => state.counter)).toEqual([0, 1, 3, 3, 3, 3])
    expect(states.map((state) => state.picture.bytes)).toEqual(['', '', '', 'AQI=', 'AQI=', 'AQI='].map(($bytes) => ({ $bytes })))
    expect(list[2]!.action).toEqual({ ...counter.added(2), index: expect.any(Number) })
    expect(list[5]!.action).toMatchObject({ type: 'todos/added', problem: 'there is a todo a already' })
  })

  it('travels in the view alone, and follows the store again from the last state on', () => {
    const { cluster, store, list, views, jump } = started()
    store.dispatch(picture.drawn([1, 2]))
    cluster.run(1_000)
    store.dispatch(counter.added(1))
    cluster.run(1_000)
    jump(1)
    expect(views.at(-1)).toEqual({ counter: 0, picture: { bytes: Uint8Array.of(1, 2) }, todos: [] })
    expect(Object.isFrozen(views.at(-1)!.todos)).toBe(true)
    expect(store.getState().counter).toBe(1)

    store.dispatch(counter.added(1))
    cluster.run(1_000)
    expect(list).toHaveLength(4)
    expect(views.at(-1)!.counter).toBe(0)
    jump(-1)
    expect(views.at(-1)).toBe(store.getState())
    store.dispatch(counter.added(1))
    cluster.run(1_000)
    expect(views.map((state) => state.counter)).toEqual([0, 0, 1, 0, 2, 3])
  })

  it('is refused what would change the state, with a sentence', () => {
    const { cluster, store, errors, views, message$, press } = started()
    const before = store.getState()
    for (const button of ['IMPORT_STATE', 'RESET', 'ROLLBACK', 'TOGGLE_ACTION']) press(button, '{"counter":7}')
    message$.next({ type: 'ACTION', payload: '{"type":"counter/added","payload":1}' })
    press('JUMP_TO_ACTION', '{"counter":')
    cluster.run(1_000)
    const why = 'is refused: all servers agreed on this state. To change it, dispatch a command in your program.'
    expect(errors).toEqual([
      ...['IMPORT_STATE', 'RESET', 'ROLLBACK', 'TOGGLE_ACTION', 'DISPATCH'].map((button) => `${button} ${why}`),
      'This state cannot be shown: its text is damaged.',
    ])
    expect(store.getState()).toBe(before)
    expect(views).toEqual([before])
  })

  it('begins a new list when its reader commits, and hears the rest in silence', () => {
    const { cluster, store, list, errors, views, message$, press, jump } = started()
    store.dispatch(counter.added(1))
    cluster.run(1_000)
    jump(0)
    press('COMMIT')
    press('PAUSE_RECORDING')
    message$.next({ type: 'START' })
    expect(list.map(({ state }) => JSON.parse(state) as unknown)).toMatchObject([{ counter: 1 }])
    expect(views.at(-1)).toBe(store.getState())
    expect(errors).toEqual([])
  })

  it('gets nothing more after `unsubscribe`, and the view follows the store', () => {
    const { cluster, store, tools, list, message$, views, jump } = started()
    store.dispatch(counter.added(1))
    cluster.run(1_000)
    jump(0)
    tools.unsubscribe()
    expect(message$.observed).toBe(false)
    store.dispatch(counter.added(1))
    cluster.run(1_000)
    expect(list).toHaveLength(2)
    expect(last(tools.view$)).toBe(store.getState())
    const watched = record(tools.view$)
    store.kill()
    expect(views.at(-1)!.counter).toBe(2)
    expect(watched.completed).toBe(true)
  })

  it('gets the states of a page, which knows no commands', () => {
    const { cluster, store } = started()
    const { patches$: _, id: _id, ...reading } = store
    const { list, asked, extension } = fakeExtension()
    devTools(reading as unknown as ConnectedStore<{ readonly counter: number }>, { extension })
    store.dispatch(counter.added(1))
    cluster.run(1_000)
    expect(asked).toMatchObject([{ name: 'page', maxAge: 50 }])
    expect(list.map(({ action }) => action)).toEqual([null, { type: 'changed' }])
    expect(list.map(({ state }) => JSON.parse(state) as unknown)).toMatchObject([{ counter: 0 }, { counter: 1 }])
  })

  it('may be missing: then the view is the state', () => {
    const store = storeCluster(slices).make('n1')
    expect(devTools(store).view$).toBe(store.state$)
  })
})
