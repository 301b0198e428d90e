import 'fake-indexeddb/auto'
import { expect, it } from '@jest/globals'
import { concat, EMPTY, filter, firstValueFrom, lastValueFrom, NEVER, of } from 'rxjs'
import { logIndex } from '../../src/raft/ids.js'
import { createRaft, memoryNetwork, memoryStorage, utf8 } from '../../streams/index.js'
import type { AppliedCommand, DurableStateMachine } from '../../streams/stateMachine/durableStateMachine.js'
import { indexedDbStorage } from '../../streams/storage/indexedDb/indexedDbStorage.js'
import { lockAsBrowsersDo } from '../base/browser/locks.js'
import { collectUntil } from '../collector.js'
import { type Options, shouting } from './cluster.js'

lockAsBrowsersDo()

/** Keeps only its last command. It is open while it is subscribed to. */
const durable = (): DurableStateMachine<string, string> => {
  let last: AppliedCommand | null = null
  const apply = (commands: ReadonlyArray<AppliedCommand>) => of(commands.map(({ index, term }) => ((last = { index, term }), '')))
  return { open: () => concat(of({ applied: () => last, apply, sync: () => EMPTY, read: () => [], replace: () => EMPTY }), NEVER) }
}

const everyEntries = 5

it.each<readonly [string, Pick<Options, 'storage' | 'stateMachine' | 'snapshots'>]>([
  ['a durable state machine', { storage: memoryStorage(['n1']), stateMachine: durable(), snapshots: { everyEntries } }],
  [
    'a database of records',
    {
      storage: indexedDbStorage('first log', ['n1']),
      stateMachine: shouting,
      snapshots: { everyEntries, take: (index) => of({ index, data: new Uint8Array(1) }) },
    },
  ],
])('a server with %s frees the log that it began with', async (_, options) => {
  const lead = async () => {
    const timing = { electionTimeoutMs: { min: 40, max: 80 }, heartbeatMs: 10 }
    const server = createRaft({ id: 'n1', network: memoryNetwork().join('n1'), codec: utf8, ...timing, ...options })
    server.start()
    await firstValueFrom(server.role$.pipe(filter((role) => role === 'Leader')))
    return server
  }
  // No variable keeps the founder, which has the same entries as a storage in memory.
  await lead().then((founder) => lastValueFrom(founder.propose('first')).then(() => lastValueFrom(founder.close())))
  const server = await lead()
  try {
    const entry = await firstValueFrom(server.state$).then(({ log }) => new WeakRef(log.at(logIndex(2))!))
    for (let i = 0; i < 6 * everyEntries; i++) await lastValueFrom(server.propose('more'))
    await collectUntil(() => entry.deref() === undefined)
    expect(entry.deref()).toBeUndefined()
  } finally {
    await lastValueFrom(server.close())
  }
})
