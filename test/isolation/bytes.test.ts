import { describe, expect, it } from '@jest/globals'
import type { Observable } from 'rxjs'
import { z } from 'zod'
import { json, scanMachine } from '../../streams/index.js'
import { answer, query, readSlice, shallow, slice, type StateOf, type Store, table } from '../../streams/store.js'
import { scanCluster } from '../scan/cluster.js'
import { now } from '../server/cluster.js'
import { ids, running } from '../products/store/cluster.js'
import { recorded, site } from '../products/store/query/site.js'

const key = () => Uint8Array.of(1, 2, 3)
const secrets = () => ({ key: key(), list: [key(), { key: key() }] })

const vault = slice({
  name: 'vault',
  initial: { secrets: null as ReturnType<typeof secrets> | null, rows: table<{ key: Uint8Array } | Uint8Array>(), count: 0 },
  reducers: (reducer) => ({
    filled: reducer((draft) => {
      draft.secrets = secrets()
      draft.rows.set('a', { key: key() })
      draft.rows.set('b', key())
      return answer(secrets())
    }),
    counted: reducer((draft) => void draft.count++),
  }),
})
const bare = slice({ name: 'bare', initial: null as Uint8Array | null, reducers: (reducer) => ({ set: reducer(() => key()) }) })
const slices = { vault, bare }
type State = StateOf<typeof slices>

/** All bytes that a value leads to. */
const bytesIn = (value: unknown): Uint8Array[] => {
  if (ArrayBuffer.isView(value)) return [value as Uint8Array]
  if (typeof value !== 'object' || value === null) return []
  return (Symbol.iterator in value ? [...(value as Iterable<unknown>)] : Object.values(value)).flatMap(bytesIn)
}
const wipe = <T>(value: T): T => {
  for (const bytes of bytesIn(value)) bytes.fill(0)
  return value
}
const textsIn = (value: unknown) => [...new Set(bytesIn(value).map((bytes) => bytes.join('')))]

const reading = (select: (state: State) => unknown) => query(z.unknown(), { allow: () => true, select })
const queries = {
  parts: reading(({ vault }) => ({ all: vault.secrets, key: vault.secrets?.key, row: vault.rows.get('a') })),
  key: reading(({ vault }) => vault.secrets?.key),
  rows: reading(({ vault }) => vault.rows.range({})),
  wiping: reading(({ vault }) => wipe(vault.secrets) && wipe(vault.rows.get('a')) && vault.secrets),
}

describe('a reader that wipes bytes', () => {
  const setUp = async () => {
    const view = (state: State) => ({ vault: wipe(state.vault), bare: state.bare })
    const scene = await site({ queries, view } as never, undefined, slices)
    const page = scene.open('ann')
    await scene.run()
    return { ...scene, page, store: scene.store as unknown as Store<State> }
  }
  type Scene = Awaited<ReturnType<typeof setUp>>
  const pageQuery = (name: string) => (scene: Scene) => scene.page.query$(name as never, undefined as never)

  it.each(
    Object.entries<(scene: Scene) => Observable<unknown>>({
      state$: ({ store }) => store.state$,
      optimistic$: ({ store }) => store.optimistic$,
      select: ({ store }) => store.select(({ bare }) => bare),
      patches$: ({ store }) => store.patches$,
      history$: ({ store }) => store.history$,
      changes: ({ store }) => store.changes(),
      'changes from now': ({ store }) => store.changes({ fromNow: true }),
      dispatch: ({ store }) => store.dispatch(vault.filled()),
      'query$ of parts': ({ store }) => store.query$(queries.parts, null),
      'query$ of bytes': ({ store }) => store.query$(queries.key, null),
      'query$ of rows': ({ store }) => store.query$(queries.rows, null),
      'query$ that wipes': ({ store }) => store.query$(queries.wiping, null),
      'page.state$': ({ page }) => page.state$,
      'page.optimistic$': ({ page }) => page.optimistic$,
      'page.query$ of parts': pageQuery('parts'),
      'page.query$ of rows': pageQuery('rows'),
      'page.query$ of bytes': pageQuery('key'),
    }),
  )('changes nothing for the others: %s', async (_, streamOf) => {
    const scene = await setUp()
    const stream$ = streamOf(scene)
    const wiped: Uint8Array[] = []
    stream$.subscribe((value) => wiped.push(...bytesIn(wipe(value))))
    const other = recorded(stream$)
    await scene.run()
    await scene.dispatch(vault.filled(), bare.set())
    await scene.dispatch(vault.counted())
    expect(wiped).not.toEqual([])
    expect(textsIn(other.all)).toEqual(['123'])
    const states = [...ids.map((id) => scene.cluster.store(id).getState()), scene.page.getState()]
    expect(textsIn(states)).toEqual(['123'])
  })

  it('gets the same row from a selection of a page in each way, and changes nothing in it', async () => {
    const scene = await setUp()
    await scene.dispatch(vault.filled())
    const results = recorded(pageQuery('rows')(scene))
    await scene.run()
    const { value: rows } = results.all.at(-1) as { value: Map<string, unknown> }
    rows.forEach(wipe)
    wipe([rows.get('a'), rows.get('b'), [...rows.values()], [...rows.entries()]])
    expect(textsIn(rows)).toEqual(['123'])
    expect([...rows.values()][0]).toBe(rows.get('a'))
  })
})

it('a state with bytes keeps its identity, and a selection of bytes emits only for a change', () => {
  const { leader, endOf } = running(slices)
  endOf(vault.filled())
  const { secrets: before } = leader().getState().vault
  const selections = recorded(leader().select(({ vault }) => ({ key: vault.secrets!.key })))
  endOf(vault.counted())
  expect(leader().getState()).toBe(leader().getState())
  expect(leader().getState().vault.secrets).toBe(before)
  expect(selections.all).toEqual([{ key: key() }])
})

it('`shallow` finds a state with bytes equal to its spread', () => {
  const { leader, endOf } = running(slices)
  endOf(vault.filled())
  const { secrets: read } = leader().getState().vault
  expect([shallow(read, { ...read }), shallow(read, { ...read, key: Uint8Array.of(1, 2, 4) })]).toEqual([true, false])
})

it('a reducer that wipes the bytes of another slice changes nothing', () => {
  const copier = slice({
    name: 'copier',
    initial: { copy: null as unknown },
    reducers: (reducer) => ({ copied: reducer((draft, _, context) => void (draft.copy = wipe(readSlice(context, vault)).secrets)) }),
  })
  const { leader, endOf } = running({ ...slices, copier })
  endOf(vault.filled())
  endOf(copier.copied())
  expect([textsIn(leader().getState()), leader().getState().copier.copy]).toEqual([['123'], secrets()])
})

it('a migration that wipes bytes changes no state of a replica', () => {
  const { leader, endOf, restart, run } = running(slices)
  endOf(vault.filled())
  for (const id of ids) restart(id, { version: 2, migrations: { 2: wipe } })
  run(5_000)
  expect([leader().getVersion(), textsIn(leader().getState())]).toEqual([2, ['123']])
})

it.each([0, 1])('a Date that a reader of a scan changes after %i commands enters no log', (count) => {
  const { encode, decode } = json<{ visits: number; since: number }>()
  const codec = {
    encode: ({ visits, since }: { visits: number; since: Date }) => encode({ visits, since: since.getTime() }),
    decode: (data: Uint8Array) => ({ ...decode(data), since: new Date(decode(data).since) }),
  }
  const { deploy, send, servers, values } = scanCluster()
  deploy({ stateMachine: scanMachine((draft) => void draft.visits++, { visits: 0, since: new Date(0) }, { codec }) })
  send(
    0,
    Array.from({ length: count }, () => 1),
  )
  ;(now(servers[0]!.value$) as { since: Date }).since.setTime(5)
  send(0, [1])
  expect(values()).toEqual(ids.map(() => ({ visits: count + 1, since: new Date(0) })))
})
