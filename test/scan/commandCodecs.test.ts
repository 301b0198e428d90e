import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { json, scanMachine, type ScanServer, utf8 } from 'rxraft'
import { z } from 'zod'
import { now } from '../server/cluster.js'
import { scanCluster, type ScanEnding } from './cluster.js'

const stateMachine = scanMachine((count: number) => count + 1, 0)
const order = { type: 'order', pieces: 2, gift: true }

/** How commands end that n2 proposes with the newer codec, while n1 leads with the older one. */
const endsWith = (older: unknown, newer: unknown, commands: ReadonlyArray<unknown> = [order], how: object = {}) => {
  const { deploy, servers, run } = scanCluster()
  deploy((i) => ({ stateMachine, codec: i === 0 ? older : newer }))
  const proposals = commands.map((command) => servers[1]!.propose(command, how))
  run(300)
  return proposals.map(now<ScanEnding>).map((end) => (end?._tag === 'Threw' ? String(end.error) : end?._tag))
}

const fields = { type: z.string(), pieces: z.number() }
const withGift = json(z.object({ ...fields, gift: z.boolean().optional() }))
const byHand = (decode: (command: Record<string, unknown>) => object) => ({
  encode: json().encode,
  decode: (bytes: Uint8Array) => decode(json<Record<string, unknown>>().decode(bytes)),
})

describe.each([
  ['zod', withGift],
  ['io-ts', json(t.type({ type: t.string }))],
  ['no schema', json()],
])('a command from a follower with %s', (_, newer) => {
  it.each([
    ['zod refuses it', json(z.looseObject({ type: z.literal('book') })), 'type'],
    ['io-ts refuses it', json(t.type({ type: t.literal('book') })), 'type'],
    ['zod drops a field', json(z.object(fields)), 'fields of the command: gift.'],
    ['zod drops a field, and adds a default', json(z.object({ ...fields, at: z.number().default(Date.now) })), ': gift.'],
    ['io-ts drops a field', json(t.strict({ type: t.string, pieces: t.number })), ': gift.'],
    ['its own `decode` drops a field, and adds one', byHand(({ type, pieces }) => ({ type, pieces, at: 0 })), ': gift.'],
  ])('fails at a leader whose codec is older: %s', (_why, older, text) => {
    expect(endsWith(older, newer)).toEqual([expect.stringContaining(text)])
    expect(endsWith(older, newer, [order], { idempotencyKey: 'k' })).toEqual([expect.stringContaining(text)])
  })

  it.each([
    ['keeps unknown fields', json(z.looseObject({ at: z.number().default(0) }))],
    ['renames a field', byHand(({ gift, ...rest }) => ({ isGift: gift, ...rest }))],
  ])('runs at a leader whose codec %s', (_why, older) => {
    expect(endsWith(older, newer)).toEqual(['Applied'])
  })
})

describe.each([
  ['the command', { codec: json(z.object(fields)) }],
  ['the state', { stateMachine: scanMachine((count: number) => count + 1, 0, { codec: json(z.number().max(0)) }) }],
])('a keyed call at a leader whose codec does not fit %s', (_, older) => {
  const olderCluster = () => {
    const cluster = scanCluster()
    cluster.deploy({ stateMachine })
    cluster.send(0, [order])
    const call = () => {
      const proposal = (cluster.servers[1] as ScanServer<unknown, unknown>).propose(order, { idempotencyKey: 'k' })
      cluster.run(5_000)
      return proposal.outcome()
    }
    cluster.deploy((i) => ({ stateMachine, ...older, ...(i > 0 && { codec: withGift }) }))
    cluster.run(30_000)
    return { ...cluster, call }
  }

  it('may be repeated, and then applies at a leader with other code', async () => {
    const { deploy, call, values } = olderCluster()
    await expect(call()).rejects.toMatchObject({ name: 'ReducerError', mayBeApplied: false, mayRepeat: true })
    deploy({ stateMachine })
    expect([await call(), values()]).toMatchObject([{ _tag: 'Applied', result: undefined }, [2, 2, 2]])
  })
})

it('each command of a batch is judged by itself, and none whose schema refuses its own output', () => {
  const parsed = z.object({ pieces: z.string().transform(Number) })
  const [older, newer] = [json(z.union([parsed, z.literal('a')])), json(z.union([parsed, z.literal(['a', 'b'])]))]
  const ends = endsWith(older, newer, ['a', { pieces: '2' }, 'b', { pieces: '3' }, 'b', 'a'])
  expect(ends.map((end) => end === 'Applied')).toEqual([true, true, false, true, false, true])
})

it('a codec may strip what it has written itself, such as the number of its format', () => {
  const stripping = byHand(({ type }) => ({ type }))
  const numbered = { ...stripping, encode: (command: object) => json().encode({ ...command, format: 1 }) }
  expect([endsWith(stripping, stripping), endsWith(numbered, numbered, [{ type: 'a' }])]).toEqual([['Applied'], ['Applied']])
})

it('a command runs that is too deep for the check', () => {
  const codec = { encode: utf8.encode, decode: (bytes: Uint8Array): unknown => JSON.parse(utf8.decode(bytes)) }
  expect(endsWith(codec, codec, [`${'['.repeat(20_000)} ${']'.repeat(20_000)}`])).toEqual(['Applied'])
})
