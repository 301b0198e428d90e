import * as fc from 'fast-check'
import {
  anonymous,
  apply,
  type Caller,
  emptyStore,
  encodeRequest,
  key,
  type KvCommand,
  serial,
  sessionId,
} from '../../../../src/products/kv/index.js'
import { aRun, checks } from '../../../products/kv/shards/model.js'
import { findings, type Scenario, spread } from './scenario.js'

/**
 * Machines of a sharded store that know old maps, while operators move replicas. And a client whose key is in another
 * group: it gets the way there, and its serial stays free.
 */
export const shards: Scenario = {
  name: 'shards',
  checks: [...checks, 'refusal'],
  run: async (seed) => {
    const { say, violations } = findings()
    const [model] = await fc.sample(aRun, { numRuns: 1, seed: spread(seed) })
    for (const [check, why] of model!.broken) say(check, why)
    const answers = refusedOnce()
    if (answers.join() !== 'Registered,GivenUp,WrongShard,Written') say('refusal', `the answers are ${answers.join(', ')}`)
    return violations()
  },
}

const refusedOnce = (): ReadonlyArray<string> => {
  const client: Caller = { _tag: 'Session', session: sessionId(1), serial: serial(0), firstUnanswered: serial(0) }
  const put = (name: string): KvCommand => ({ _tag: 'Put', key: key(name), value: Uint8Array.of(1), prevKv: false })
  const requests: ReadonlyArray<readonly [Caller, KvCommand]> = [
    [anonymous, { _tag: 'Register' }],
    [anonymous, { _tag: 'GiveUp', prefix: key('a/'), group: 2 }],
    [client, put('a/1')],
    [client, put('b')],
  ]
  let store = emptyStore()
  return requests.map(([caller, command], i) => {
    const applied = apply(store, i + 1, encodeRequest({ caller, command }))
    store = applied.store
    return applied.result._tag
  })
}
