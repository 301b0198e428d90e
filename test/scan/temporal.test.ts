import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { distinctUntilChanged, map } from 'rxjs'
import { answer, type Codec, createRaft, json, memoryNetwork, memoryStorage, scanMachine } from 'rxraft'
import { z } from 'zod'
import { scanCluster } from './cluster.js'

const instant = (ms: number) => Temporal.Instant.fromEpochMilliseconds(ms)

let decoded = 0
const asText = <A extends object>(Class: { from(text: string): A }, encode: (value: A) => unknown = String) =>
  new t.Type<A, unknown>(
    'Temporal',
    (value): value is A => typeof value === 'object',
    (text, context) => (decoded++, typeof text === 'string' ? t.success(Class.from(text)) : t.failure(text, context)),
    encode,
  )
const Instant = asText(Temporal.Instant)

const clusterOf = (stateMachine: unknown) => {
  const cluster = scanCluster()
  cluster.deploy({ stateMachine })
  return cluster
}

describe('a value of Temporal in a command', () => {
  const proposing = (codec: unknown, command: unknown) => () =>
    createRaft({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), codec: codec as Codec<unknown> }).propose(
      command,
    )

  it.each([instant(0), new Date(0)])('is refused as the result of a toJSON, of which JSON would make {}', (at) => {
    expect(proposing(json(), { at: { toJSON: () => at } })).toThrow(/value\.at is a (Date|Temporal.Instant)/)
  })

  describe.each([
    ['json()', json()],
    ['t.unknown', json(t.type({ at: t.unknown }))],
    ['a schema', json(z.unknown())],
  ])('is refused by %s', (_, codec) => {
    it.each([
      ['epochMilliseconds', instant(0)],
      ['epochMilliseconds', instant(0).toZonedDateTimeISO('UTC')],
      ["total('milliseconds')", Temporal.Duration.from('PT1H')],
      ['toString()', Temporal.PlainDate.from('2030-01-01')],
    ])('which asks for its %s', (advice, at) => {
      expect(proposing(codec, { at: [at] })).toThrow(/^value\.at\[0\] is a Temporal\./)
      expect(proposing(codec, { at: [at] })).toThrow(`(write its ${advice}`)
    })
  })

  it('passes a codec that gives it back, also one that leaves the text to toJSON', () => {
    expect(proposing(json(Instant), instant(0))).not.toThrow()
    const codec = json(t.type({ at: t.array(asText(Temporal.Instant, t.identity)), note: t.unknown }))
    expect(proposing(codec, { at: [instant(0)], note: 1 })).not.toThrow()
    expect(proposing(codec, { at: [instant(0)], note: instant(0) })).toThrow('value.note is a Temporal.Instant')
    expect(proposing(codec, { at: [instant(0)], note: new Date(0) })).toThrow('value.note is a Date')
  })

  it('is judged only by propose, because programs encode their snapshots with the same codecs', () => {
    for (const { encode, decode } of [json(), json(t.unknown)]) expect(decode(encode(instant(0)))).toBe('1970-01-01T00:00:00Z')
  })
})

describe('a value of Temporal in a state', () => {
  type Rows = { rows: Record<string, { at: Temporal.Instant }> }
  const fast = t.type({ rows: t.record(t.string, t.type({ at: Instant })) })
  const rowsBy = (codec: Codec<Rows> | typeof fast) =>
    clusterOf(scanMachine(({ rows }: Rows, [id, ms]: [string, number]) => void (rows[id] = { at: instant(ms) }), { rows: {} }, { codec }))

  it('is decoded only if its row changes', () => {
    const { send } = rowsBy(fast)
    const many = Array.from({ length: 100 }, (_, i) => [`row ${i}`, i])
    expect(send(0, many).at(-1)).toMatchObject({ _tag: 'Applied' })
    decoded = 0
    expect(send(0, [['row 1', 7]])).toMatchObject([{ _tag: 'Applied' }])
    expect(decoded).toBeLessThan(10)
  })

  it.each([
    ['only the changed rows', fast],
    ['the whole state', { ...json(fast) }],
  ])('keeps the identity of its row until it changes, with a codec that sees %s', (_, codec) => {
    const { send, servers } = rowsBy(codec)
    send(0, [['a', 1]])
    const seen = servers.map(({ value$ }) => {
      const times: number[] = []
      const row$ = value$.pipe(map((state) => (state as Rows).rows['a']!))
      row$.pipe(distinctUntilChanged()).subscribe(({ at }) => times.push(at.epochMilliseconds))
      return times
    })
    for (const id of 'bca') send(0, [[id, 2]])
    expect(seen).toEqual(servers.map(() => [1, 2]))
  })

  it('may be the whole state', () => {
    const later = (at: Temporal.Instant, milliseconds: number) => at.add({ milliseconds })
    const { send, values } = clusterOf(scanMachine(later, instant(0), { codec: Instant }))
    send(0, [1, 2])
    expect(values().map((at) => (at as Temporal.Instant).epochMilliseconds)).toEqual([3, 3, 3])
  })

  it('reaches the next reducer as its codec gives it back, so that a new leader reduces alike', () => {
    const codec = t.type({ wait: asText(Temporal.Duration) })
    const reducer = (state: t.TypeOf<typeof codec>, milliseconds: number) => {
      const former = state.wait.milliseconds
      state.wait = Temporal.Duration.from({ milliseconds })
      return answer(former)
    }
    const { send } = clusterOf(scanMachine(reducer, { wait: new Temporal.Duration() }, { codec }))
    expect(send(0, [1_500, 0])).toMatchObject([{ result: 0 }, { result: 500 }])
  })

  it('is refused with the cause if its codec drops the nanoseconds', () => {
    const at = asText(Temporal.Instant, (value) => String(instant(value.epochMilliseconds)))
    const reducer = (state: { at: Temporal.Instant }) => void (state.at = instant(1).add({ nanoseconds: 1 }))
    const message = expect.stringMatching(/^state\.at is a Temporal.Instant, .* round it to milliseconds/)
    expect(clusterOf(scanMachine(reducer, { at: instant(0) }, { codec: t.type({ at }) })).send(0, [0])).toMatchObject([
      { error: { message } },
    ])
  })

  it('is refused without a codec, and so is such an answer', () => {
    const reducer = (state: { at?: unknown }, isAnswer: boolean) => (isAnswer ? answer(instant(0)) : void (state.at = instant(0)))
    const threw = { _tag: 'Threw', error: { message: expect.stringContaining('(write its epochMilliseconds)') } }
    expect(clusterOf(scanMachine(reducer, {})).send(0, [false, true])).toMatchObject([threw, threw])
  })
})
