import * as t from 'io-ts'
import { z } from 'zod'
import * as library from '../../streams/index.js'
import { findings, spread, type Violation } from '../harnesses/mutations/scenarios/scenario.js'
import { createOf, ids, type Library, scanCluster } from './cluster.js'

/*
 * An `encode` needs a key, and throws while the key is not available. Some voters have a strict codec, and n3 keeps all
 * fields. The outage ends before the first command, or while that command waits. So no field may be erased.
 */

interface State {
  users: Record<string, Record<string, unknown>>
}

type Codec = library.Codec<State>

const wide = library.json<State>()
const ann = { plan: 'gold', phone: '555' }
const strict = library.json(t.type({ users: t.record(t.string, t.strict({ plan: t.string })) })) as unknown as Codec
/** Only a check that succeeds adds this default to the stored rows. Without it, each command fails. */
const withDefault = library.json(
  z.object({ users: z.record(z.string(), z.looseObject({ id: z.number().default(1) })) }),
) as unknown as Codec

const reducer = ({ users }: State, rows: State['users']) => void Object.assign(users, rows)

export const keyOutageChecks = ['erased', 'progress', 'stopped']

export const runKeyOutage = (seed: number, build: Library = library): ReadonlyArray<Violation> => {
  const { random, deploy, start, send, run, block, scheduler, values, stops, servers } = scanCluster({ seed: spread(seed) })
  const { say, violations } = findings()
  const oneOf = <T>(...choices: T[]) => choices[Math.floor(random() * choices.length)]!
  const refusalMs = oneOf(0, 150, 700)
  const codecs = oneOf([strict, strict, wide], [strict, wide, wide], [withDefault, withDefault, withDefault])
  const strictNeedsKey = oneOf(true, false)
  const isReplica = oneOf(true, false)
  const machineWith = (codec: Codec) => ({ stateMachine: build.scanMachine(reducer, { users: {} }, { codec }) })
  let keyReturnsAt = Infinity

  const needingKey = (i: number, codec: Codec): Codec => ({
    ...codec,
    encode: (state) => {
      if (state.users['ann'] === undefined || scheduler.now() >= keyReturnsAt) return codec.encode(state)
      if (refusalMs > 0) block(i, refusalMs)
      throw new Error('The key is not available.')
    },
  })

  deploy(machineWith(wide), createOf(build))
  send(0, [{ ann, eve: { plan: 'x'.repeat(oneOf(10, 150_000)) } }])
  for (const [i, codec] of codecs.entries())
    start(i, machineWith(codec === strict && !strictNeedsKey ? codec : needingKey(i, codec)), createOf(build, isReplica))
  run(15_000 + 4_000 * random())
  keyReturnsAt = scheduler.now() + oneOf(0, 0, 5_000)
  run(oneOf(0, 0, 10_000))

  // A command ends as `Threw` during the outage, and as `Transferring` during a hand-over. But none may fail for long.
  const bob = { plan: 'free', ...(codecs[0] === withDefault && { id: 2 }) }
  const write = () => send(oneOf(...ids.keys()), [{ bob }], 1_000)[0]?._tag === 'Applied'
  if (!Array.from({ length: 30 }).some(write)) say('progress', 'no command is applied after the key has returned')
  run(2_000)
  if ((values()[2] as State).users['ann']?.['phone'] !== ann.phone) say('erased', 'a field is lost, although n3 keeps it')
  for (const stop of stops) say('stopped', stop)
  for (const server of servers) server.kill()
  return violations()
}
