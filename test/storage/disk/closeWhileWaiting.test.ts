import { expect, it } from '@jest/globals'
import { join } from 'node:path'
import { EMPTY, firstValueFrom, lastValueFrom, of, Subject } from 'rxjs'
import { nodeId } from '../../../src/raft/ids.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import { createHost, createRaft, memoryNetwork } from '../../../streams/index.js'
import type { DurableStateMachine } from '../../../streams/stateMachine/durableStateMachine.js'
import { bootstrap } from '../../../streams/storage/disk/bootstrap.js'
import { diskStorage } from '../../../streams/storage/disk/diskStorage.js'
import type { FileSystem } from '../../../streams/storage/disk/fileSystem.js'
import { handlesOn } from '../../../streams/storage/disk/handles.js'
import { systemError } from '../../../streams/storage/simulated/simulatedDirectory.js'
import { errorOf, found, hasty, temporaryDirectory } from '../support.js'

type Fault = 'ENOSPC' | 'EMFILE' | 'held'

const quick = { heartbeatMs: 5, electionTimeoutMs: { min: 15, max: 30 } }

const onDisk: DurableStateMachine<Uint8Array, null> = {
  open: () =>
    of({ applied: () => null, apply: (commands) => of(commands.map(() => null)), sync: () => EMPTY, read: () => [], replace: () => EMPTY }),
}

/** A sole voter, which has acknowledged one command. The write of a second one has met the fault. */
const troubled = async (fault: Fault, { group = 0, isDurable = false } = {}) => {
  const directory = join(temporaryDirectory(), 'n1')
  await lastValueFrom(bootstrap(directory, { id: 'n1', clusterId: 'test', configuration: votersOnly([nodeId('n1')]) }, hasty))
  const met$ = new Subject<(error: NodeJS.ErrnoException | null) => void>()
  let present: Fault | null = null
  const fileSystem: FileSystem = {
    ...hasty,
    open: (path, flags, mode, done) => (present === 'EMFILE' ? refuse('EMFILE', done) : hasty.open(path, flags, mode, done)),
    write: (fd, bytes, offset, length, position, done) => {
      if (present === 'ENOSPC') return refuse('ENOSPC', done)
      if (present !== 'held') return hasty.write(fd, bytes, offset, length, position, done)
      present = null
      met$.next((error) => (error === null ? hasty.write(fd, bytes, offset, length, position, done) : done(error)))
    },
  }
  const refuse = (code: 'ENOSPC' | 'EMFILE', done: (error: NodeJS.ErrnoException) => void): void =>
    void setImmediate(() => {
      done(systemError(code))
      met$.next(() => undefined)
    })
  // Each write needs a new segment, and so a file descriptor.
  const storage = diskStorage(directory, { fileSystem, segmentBytes: 1, markAfterMs: 60_000 })
  const host = createHost({ id: 'n1', network: memoryNetwork().host('n1'), storage })
  const server = createRaft({ ...host.group(group, ['n1']), ...quick, ...(isDurable && { stateMachine: onDisk }) })
  server.start()
  await new Promise((resolve) => server.role$.subscribe((role) => role === 'Leader' && resolve(role)))
  await server.propose(Uint8Array.of(1)).result()
  present = fault
  server.propose(Uint8Array.of(2))
  const letReturn = await firstValueFrom(met$)
  return { directory, server, letReturn }
}

const commandsIn = async (directory: string): Promise<ReadonlyArray<number>> =>
  [...(await found(directory)).log].filter(({ kind }) => kind === 'command').map(({ command }) => command[0]!)

it.each<[Fault, Parameters<typeof troubled>[1]]>([
  ['ENOSPC', {}],
  ['EMFILE', {}],
  ['ENOSPC', { group: 1 }],
  ['ENOSPC', { isDurable: true }],
])('close() gives up a write that waits because of %s, and unlocks the directory (%j)', async (fault, options) => {
  const { directory, server } = await troubled(fault, options)
  expect(await firstValueFrom(server.close())).toEqual({ _tag: 'Closed' })
  expect(await commandsIn(directory)).toEqual(options?.group === 1 ? [] : [1])
})

it.each([
  ['succeeds', null, 'Closed'],
  ['finds no space', systemError('ENOSPC'), 'Closed'],
  ['fails', systemError('EIO'), 'StorageFailed'],
])('close() keeps the lock until a write in flight returns, which then %s', async (_, error, reason) => {
  const { directory, server, letReturn } = await troubled('held')
  const stops: string[] = []
  const loopEnded = lastValueFrom(server.propose(Uint8Array.of(3)))
  server.close().subscribe(({ _tag }) => stops.push(_tag))
  await loopEnded
  expect([(await errorOf(diskStorage(directory).open()))._tag, stops]).toEqual(['Locked', []])
  letReturn(error)
  expect((await firstValueFrom(server.stopped$))._tag).toBe(reason)
})

it('a call without a subscriber waits for no file descriptor, so it keeps no process alive', () => {
  const notices: string[] = []
  let refuse = (): void => undefined
  const open: FileSystem['open'] = (_path, _flags, _mode, done) => void (refuse = () => done(systemError('EMFILE')))
  const handles = handlesOn({ ...hasty, open }, ({ _tag }) => notices.push(_tag))
  handles.open('cluster.json.new', 'w').subscribe().unsubscribe()
  refuse()
  expect(notices).toEqual([])
})
