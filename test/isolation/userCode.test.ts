import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { noop, type Observable, type Subscription } from 'rxjs'
import type { z } from 'zod'
import { json, scanMachine } from '../../streams/index.js'
import { type ActivationError, answer, decline, mapRows, query, slice, type Table, table, tableFrom } from '../../streams/store.js'
import { last, record } from '../products/kv/server/cluster.js'
import { scanCluster } from '../scan/cluster.js'
import { counter, ids, running } from '../products/store/cluster.js'
import { site } from '../products/store/query/site.js'
import { issue, work } from '../products/store/query/work.js'
import { placesAndWays, raise, saboteur } from './hostile.js'
import { watchUnhandled, watchWarnings } from './unhandled.js'

const unhandled = watchUnhandled()
const hasWarned = watchWarnings()

const tagOf = (event: unknown) => (event as { _tag: string } | undefined)?._tag
const schemaOf = (validate: (value: unknown) => unknown) => ({ '~standard': { version: 1 as const, validate } }) as z.ZodType<number>

describe('a scan goes on', () => {
  it.each(placesAndWays('reducer', 'field', 'answer', 'decline', 'result', 'command codec', 'encode', 'decode'))(
    'if its %s %s anything',
    async (place, how) => {
      const code = saboteur(place, how)
      const reducer = (draft: { list: number[]; field?: unknown }) => {
        draft.field = code.at('field', 1, draft.list)
        if (code.value !== null && place === 'answer') return answer(code.at(place, 1, draft))
        if (code.value !== null && place === 'decline') return decline(code.at(place, 1, draft))
        return code.at<unknown>('reducer', undefined, draft)
      }
      const { encode, decode } = json<never>()
      const codec = {
        encode: (state: never) => code.at('encode', encode(state)),
        decode: (data: Uint8Array) => code.at('decode', decode(data)),
      }
      const stateMachine = scanMachine(reducer as () => void, { list: [1] }, {
        result: () => code.at('result', 1),
        ...(place in codec && { codec }),
      } as never)
      const { deploy, servers, run, stops } = scanCluster()
      deploy({ stateMachine, codec: { encode, decode: (data: Uint8Array) => code.at('command codec', decode(data)) } })
      for (const [i, value] of code.values.entries()) {
        code.value = value
        const calls = [servers[0]!.propose(1, { idempotencyKey: `${i}` } as never), servers[1]!.propose(1)]
        run(50)
        code.value = null
        // A leader whose codec fails hands over, and calls wait for that.
        for (let waits = 0; place in codec && waits < 20 && !calls.every((call) => record<unknown>(call).completed); waits++) run(500)
        const ends = calls.map((call) => tagOf(last<unknown>(call)))
        expect([value.name, ends, stops]).toEqual([
          value.name,
          ends.map(() => expect.stringMatching(/Applied|Threw|Declined|Indeterminate|Transferring|NotLeader/)),
          [],
        ])
      }
      expect([code.hits > 0, await unhandled()]).toEqual([true, []])
    },
  )

  it.each(placesAndWays('whileLeading'))('if the work of %s %s anything', async (place, how) => {
    const code = saboteur(place, how)
    const { deploy, servers, send, stops } = scanCluster()
    deploy({ stateMachine: scanMachine((sum: number, n: number) => sum + n, 0) })
    for (const value of code.values) {
      code.value = value
      const work = record(servers[0]!.whileLeading(() => code.at(place, [])))
      expect([value.name, tagOf(send(0, [1], 30)[0]), stops]).toEqual([value.name, 'Applied', []])
      work.stop()
    }
    expect([code.hits, await unhandled()]).toEqual([code.values.length, []])
  })

  it.each(placesAndWays('reducer', 'answer', 'decline'))('with entries without an outcome if its %s %s anything', async (place, how) => {
    const code = saboteur(place, how)
    const reply = { answer, decline }[place] ?? ((state: unknown) => state)
    const reducer = (draft: object, i: number) => {
      code.value = code.values[i] ?? null
      return reply(code.at(place, {}, draft)) as never
    }
    const { deploy, send, stops } = scanCluster()
    // Plain servers log no outcomes.
    deploy({ codec: json() })
    send(0, [...code.values.keys()])
    deploy({ stateMachine: scanMachine(reducer, {}) })
    expect([tagOf(send(0, [-1])[0]), stops]).toEqual([place === 'decline' ? 'Declined' : 'Applied', []])
    expect([code.hits >= code.values.length, await unhandled()]).toEqual([true, []])
  })
})

/** Sabotages a running store with each value, while `act` uses it. The command of another caller must be applied. */
const expectToGoOn = async (
  code: ReturnType<typeof saboteur>,
  { leader, store, run }: Pick<ReturnType<typeof running<{ counter: typeof counter }>>, 'leader' | 'store' | 'run'>,
  act: (i: number) => void,
) => {
  for (const [i, value] of code.values.entries()) {
    code.value = value
    act(i)
    run(100)
    await Promise.resolve()
    code.value = null
    const other = record(leader().dispatch(counter.added(1)))
    run(50)
    const stops = ids.map((id) => last(store(id).stopped$))
    expect([value.name, tagOf(other.values[0]), stops]).toEqual([value.name, 'Reduced', [undefined, undefined, undefined]])
  }
  expect([code.hits >= code.values.length, await unhandled()]).toEqual([true, []])
}

describe('a store goes on', () => {
  const places = ['reducer', 'field', 'row', 'answer', 'decline', 'codec', 'schema', 'args', 'allow', 'select', 'read', 'due', 'schedule']
  it.each(placesAndWays(...places))('if its %s %s anything', async (place, how) => {
    const code = saboteur(place, how)
    const codec = new t.Type('n', t.number.is, (n) => code.at('codec', t.success(n as number)), t.identity)
    const box = slice({
      name: 'box',
      initial: { rows: table<{ at: number; part?: unknown }>().index('at'), list: [1], field: 1 },
      reducers: (reducer) => ({
        checked: reducer(
          schemaOf((value) => code.at('schema', { value })),
          noop,
        ),
        run: reducer(codec, (draft, n) => {
          draft.field = code.at('field', n, draft.list)
          draft.rows.set(`${n}`, { at: 0, part: code.at('row', 1, draft.list) })
          if (place === 'answer' || place === 'decline')
            return (place === 'answer' ? answer(code.at(place, 1, draft.list)) : decline(code.at(place, 1, draft.list))) as never
          return code.at<unknown>('reducer', undefined, draft.list) as never
        }),
        done: reducer(t.string, ({ rows }, id) => void rows.delete(id)),
      }),
    })
    const asked = query(
      schemaOf((value) => code.at('args', { value })),
      { allow: () => code.at('allow', true), select: (state: object) => code.at('select', 1, state) },
    )
    const { leader, store, run } = running({ box, counter })
    const jobs = [
      record(leader().due('due', { rows: (state) => state.box.rows, at: 'at', work: ({ id }) => code.at('due', box.done(id)) })),
      record(leader().schedule('schedule', { everyMs: 50 }, () => code.at('schedule', undefined))),
    ]
    for (const [i, value] of code.values.entries()) {
      code.value = value
      for (const command of [box.run(i), box.checked(i)])
        try {
          leader().dispatch(command)
        } catch {
          // The caller's own command has failed.
        }
      const other = record(leader().dispatch(counter.added(1)))
      const result = record(leader().query$(asked, i, { user: { id: 'ann' } }))
      record(leader().read$((state) => code.at('read', state)))
      run(100)
      await Promise.resolve()
      code.value = null
      result.stop()
      expect([value.name, tagOf(other.values[0]), result.error === undefined]).toEqual([value.name, 'Reduced', true])
    }
    expect([code.hits > 0, await unhandled(), jobs.map(({ error }) => error === undefined)]).toEqual([true, [], [true, true]])
    expect(ids.map((id) => last(store(id).stopped$))).toEqual([undefined, undefined, undefined])
  })

  it.each(placesAndWays('next', 'tick', 'singleton', 'whileLeading'))('if its %s %s anything', async (place, how) => {
    const code = saboteur(place, how)
    const cluster = running({ counter })
    const begin: Record<string, (name: string) => Observable<unknown>> = {
      next: (name) => cluster.leader().schedule(name, { next: (ms) => code.at('next', ms + 30) }, noop),
      tick: (name) => cluster.leader().schedule(name, { next: (ms) => ms + 30, runs: 'atLeastOnce' }, () => code.at('tick', undefined)),
      singleton: (name) => cluster.leader().singleton(name, () => code.at('singleton', undefined)),
      whileLeading: () => cluster.leader().whileLeading(() => code.at('whileLeading', [])),
    }
    let job: Subscription | undefined
    await expectToGoOn(code, cluster, (i) => {
      job?.unsubscribe()
      // The job's own stream may fail.
      job = begin[place]!(`job ${i}`).subscribe({ error: noop })
    })
  })

  it.each(placesAndWays('onTrouble'))('if its %s %s anything', async (place, how) => {
    const code = saboteur(place, how)
    const cluster = running({ counter }, { onTrouble: () => code.at(place, undefined) })
    const events = record(cluster.leader().schedule('failing', { everyMs: 50 }, () => raise(new Error('a mistake'))))
    await expectToGoOn(code, cluster, noop)
    expect([events.error, events.completed]).toEqual([undefined, false])
    expect([how, hasWarned(/`onTrouble` has failed.*a mistake/)]).not.toEqual(['throws', false])
  })

  it.each(placesAndWays('conversion', 'payload'))('if the %s of its commandMigrations %s anything', async (place, how) => {
    const code = saboteur(place, how)
    const convert = (command: object) => code.at('conversion', { ...command, payload: code.at('payload', 1) }) as never
    const cluster = running({ counter }, { version: 2, migrations: { 2: (state) => state }, commandMigrations: { 2: convert } })
    await expectToGoOn(code, cluster, () => void cluster.leader().dispatch(counter.added(1), { version: 1 }))
  })

  it.each(placesAndWays('migration', 'slice', 'mapRows'))('if a %s of a new version %s anything', async (place, how) => {
    const code = saboteur(place, how)
    const box = slice({ name: 'box', initial: { rows: tableFrom({ a: { n: 1 } }) }, reducers: () => ({}) })
    const migrate = (state: { box: { rows: Table<{ n: number }> } }) => {
      const rows = mapRows(state.box.rows, (row) => code.at('mapRows', row, row))
      return code.at('migration', { ...state, box: code.at('slice', { rows }, state) }, state)
    }
    // While a migration fails, only a reducer that reads `version` may write.
    const visits = slice({
      name: 'visits',
      initial: 0,
      reducers: (reducer) => ({ counted: reducer((count, _, { version }) => count + version) }),
    })
    const deployed = () => {
      const cluster = running({ box, visits })
      for (const id of ids) cluster.crash(id)
      for (const id of ids) cluster.start(id, { version: 2, migrations: { 2: migrate as never }, activation: 'manual' })
      cluster.run(2_000)
      return cluster
    }
    let cluster = deployed()
    for (const value of code.values) {
      code.value = value
      let end = 'waits'
      cluster
        .leader()
        .activate()
        .then(
          () => (end = 'active'),
          (error: unknown) => (end = (error as ActivationError).reason._tag),
        )
      for (let waits = 0; waits < 20 && end === 'waits'; waits++) {
        cluster.run(50)
        await Promise.resolve()
      }
      const stops = ids.map((id) => last(cluster.store(id).stopped$))
      expect([value.name, end, stops]).toEqual([value.name, expect.stringMatching(/active|Failed/), [undefined, undefined, undefined]])
      expect([value.name, tagOf(cluster.endOf(visits.counted()))]).toEqual([value.name, 'Reduced'])
      code.value = null
      if (end === 'active') cluster = deployed()
    }
    expect([code.hits >= code.values.length, await unhandled()]).toEqual([true, []])
  })

  it.each(placesAndWays('authenticate', 'view', 'mayDispatch', 'onPage', 'allow', 'select'))(
    'for other pages if %s %s anything',
    async (place, how) => {
      const code = saboteur(place, how)
      const at = <T>(here: string, id: string | null, usual: T): T => (id === 'ben' ? usual : code.at(here, usual))
      const asked = query<number, object, { id: string }>({
        allow: (_, __, { user }) => at('allow', user.id, true),
        select: (_, __, { user }) => at('select', user.id, 1),
      })
      const { open, run } = await site({
        authenticate: (token) => at('authenticate', token, token),
        view: (_, user) => at('view', user!.id, {}),
        mayDispatch: (_, user) => at('mayDispatch', user!.id, true),
        onPage: (user) => at('onPage', user!.id, undefined),
        queries: { asked },
      })
      const ben = open('ben')
      await run()
      const connections = record(ben.connection$)
      for (const [i, value] of code.values.entries()) {
        code.value = value
        const page = open(`user${i}`)
        record(page.query$('asked'))
        page.dispatch(work.deleted('a'))
        await run(40)
        page.close()
      }
      const dispatched = record(ben.dispatch(work.filed({ z: issue(1) })))
      await run()
      expect([code.hits > 0, await unhandled(), tagOf(dispatched.values[0]), connections.values.map(tagOf)]).toEqual([
        true,
        [],
        'Reduced',
        ['Following'],
      ])
    },
  )
})
