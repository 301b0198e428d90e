import { afterEach, expect, it, jest } from '@jest/globals'
import { present } from '../../streams/base/rx/present.js'
import { cluster, story } from '../raft/server/cluster.js'
import { counter, storeCluster } from '../store/cluster.js'

/* A program may spread its whole configuration into the options. */

const warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined)
afterEach(() => void warn.mockClear())

const ofWiring = [
  'linger',
  'handOver',
  'draining',
  'scan',
  'store',
  'beside',
  'protocols',
  'electionWaiting',
  'conditions',
  'warn',
  'logWarning',
  'state$',
]
const ownKeys = Object.fromEntries([...ofWiring, 'createMachine', 'abstains', 'reporting', 'onClose'].map((name) => [name, 5]))
const warningsOf = (names: ReadonlyArray<string>) => names.map((name) => [expect.stringContaining(`The option ${name} is ignored`)])

it.each([
  [ownKeys, []],
  [{ leaderWaitMs: 'long', snapshots: { sink: 's3', isReplayLong: true } }, ['snapshots.sink', 'snapshots.isReplayLong', 'leaderWaitMs']],
])('a server serves and closes with the keys %j', (server: object, ignored) => {
  const { elect, run } = cluster({ ids: ['n1'], server })
  const { leader } = elect()
  const proposal = story(leader.propose('a'))
  leader.close()
  run(1_000)
  expect([proposal.at(-2), present(leader.stopped$)]).toEqual(['Applied 2 A', { _tag: 'Closed' }])
  expect(warn.mock.calls).toEqual(warningsOf(ignored))
})

it.each([
  [ownKeys, []],
  [{ heap: 1536, codeMonitor: true, onEvent: 'log', holdsVersion: 0 }, ['heap', 'codeMonitor', 'onEvent', 'holdsVersion']],
])('a store serves and closes with the keys %j', (options: object, ignored) => {
  const { start, run } = storeCluster({ counter })
  const store = start('n1', { ...options, lingerMs: 0 })
  start('n2')
  run(2_000)
  store.dispatch(counter.added(1))
  store.close()
  run(1_000)
  expect([store.getState(), present(store.stopped$)]).toEqual([{ counter: 1 }, { _tag: 'Closed' }])
  expect(warn.mock.calls).toEqual(warningsOf(ignored))
})
