import { afterEach, expect, it } from '@jest/globals'
import { join } from 'node:path'
import { filter, firstValueFrom, lastValueFrom } from 'rxjs'
import { noMembers } from '../../../src/raft/state/configuration.js'
import { memoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import { createRaft, type Raft } from '../../../streams/server/createRaft.js'
import type { Inspection } from '../../../streams/loop/run.js'
import { bootstrapToJoin } from '../../../streams/storage/disk/bootstrapToJoin.js'
import { diskStorage } from '../../../streams/storage/disk/diskStorage.js'
import { memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import { utf8 } from '../../../streams/wire/codec.js'
import { errorOf, found, hasty, temporaryDirectory } from '../support.js'

const incarnation = '4'.repeat(32)
const quick = { electionTimeoutMs: { min: 50, max: 100 }, heartbeatMs: 20 }

const newcomer = async (): Promise<string> => {
  const directory = join(temporaryDirectory(), 'n4')
  expect(await lastValueFrom(bootstrapToJoin(directory, { id: 'n4', clusterId: 'test', incarnation }, hasty))).toEqual({
    id: 'n4',
    clusterId: 'test',
    incarnation,
  })
  return directory
}

it('the directory of a new server names its owner and no member', async () => {
  const directory = await newcomer()
  const { log, currentTerm, votedFor, commitIndex, snapshot } = await found(directory)
  expect([log.configuration, log.lastIndex, currentTerm, votedFor, commitIndex, snapshot]).toEqual([noMembers, 0, 0, null, 0, null])
})

it('that directory is made once, in an empty directory', async () => {
  const directory = await newcomer()
  expect(await errorOf(bootstrapToJoin(directory, { id: 'n4', clusterId: 'test' }, hasty))).toMatchObject({ _tag: 'WrongIdentity' })
})

const running: Raft<string>[] = []
afterEach(() => running.splice(0).forEach((server) => server.kill()))

const run = (server: Raft<string>): Raft<string> => {
  running.push(server)
  server.start()
  return server
}

const started = (directory: string, network = memoryNetwork()): Raft<string> =>
  run(
    createRaft<string>({
      ...quick,
      id: 'n4',
      network: network.join('n4'),
      storage: diskStorage(directory, { id: 'n4', fileSystem: hasty }),
      codec: utf8,
    }),
  )

/** So many timeouts, or fewer if the server stands. */
const dueTimeouts = (server: Raft<string>, count: number): Promise<ReadonlyArray<Inspection>> =>
  new Promise((resolve) => {
    const seen: Inspection[] = []
    server.inspect$.pipe(filter(({ event }) => event._tag === 'ElectionTimedOut')).subscribe((step) => {
      if (seen.push(step) === count || step.after.role._tag !== 'Follower') resolve(seen)
    })
  })

it('a new server never stands', async () => {
  const server = started(await newcomer())
  const steps = await dueTimeouts(server, 3)
  expect(steps.map(({ after: { role, currentTerm } }) => [role._tag, currentTerm])).toEqual(steps.map(() => ['Follower', 0]))
})

it('a leader that adds it gives it the members, and it knows them after a restart', async () => {
  const directory = await newcomer()
  const network = memoryNetwork()
  const n1 = run(createRaft<string>({ ...quick, id: 'n1', network: network.join('n1'), storage: memoryStorage(['n1']), codec: utf8 }))
  const first = started(directory, network)
  await firstValueFrom(n1.role$.pipe(filter((role) => role === 'Leader')))
  await n1.propose('hello').result()
  const configuration = await n1.changeMembership({ add: ['n4'] }).result()
  expect(configuration).toMatchObject({ voters: [{ id: 'n1' }, { id: 'n4' }], learners: [] })
  await firstValueFrom(first.state$.pipe(filter(({ lastApplied, log }) => log.configuration._tag === 'Simple' && lastApplied >= 4)))
  await lastValueFrom(first.close())
  expect((await found(directory)).log.configuration).toEqual(configuration)
})
