import fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeEach, expect, it, jest } from '@jest/globals'
import { type SchedulerLike, Subject, firstValueFrom } from 'rxjs'
import { anonymous, encodeRequest, key, type KvResult, type Store } from '../../../../src/products/kv/index.js'
import { encodeSnapshot } from '../../../../src/products/kv/snapshot.js'
import { realClock } from '../../../../streams/base/time/clock.js'
import { logIndex, term } from '../../../../src/raft/ids.js'
import type { DurableStateMachine } from '../../../../streams/stateMachine/durableStateMachine.js'
import { done, opened } from '../../../../streams/testing/conformance/use.js'

/**
 * The disk of all states. `space`: the engine cannot write, and neither can anybody else. `engine`: only the engine.
 * `header`: it gives up at the next write.
 */
let lacking: 'nothing' | 'room' | 'engine' | 'header' = 'nothing'
const refused = new Subject<null>()

type Batch = (write: () => void) => Promise<unknown>
const engine: string = 'lmdb'
const { open } = (await import(engine)) as { open: (options: object) => { batch: Batch; resetReadTxn: () => void } }
jest.unstable_mockModule(engine, () => ({
  open: (options: object) => {
    const database = open(options)
    const batch = database.batch.bind(database)
    database.batch = (write) => {
      if (lacking === 'header') giveUp()
      return lacking === 'nothing' ? batch(write) : Promise.reject(new Error('Input/output error'))
    }
    const giveUp = (): void => {
      database.batch = () => new Promise(() => undefined)
      database.resetReadTxn = () => {
        throw new Error('MDB_PANIC')
      }
    }
    return database
  },
}))
jest.unstable_mockModule('node:fs/promises', () => ({
  ...fs,
  writeFile: (...all: Parameters<typeof fs.writeFile>) => {
    if (lacking !== 'room') return fs.writeFile(...all)
    setImmediate(() => refused.next(null))
    return Promise.reject(Object.assign(new Error('no space left on device'), { code: 'ENOSPC' }))
  },
}))
const { diskState } = await import('../../../../streams/products/kv/disk/diskState.js')

const root = await fs.mkdtemp(join(tmpdir(), 'rxraft-full-'))
afterAll(() => fs.rm(root, { recursive: true }))
beforeEach(() => {
  lacking = 'nothing'
})

/** No timer takes any time. */
const hasty: SchedulerLike = {
  now: () => realClock.now(),
  schedule: (work, _delay, state) => realClock.schedule(work as () => void, 0, state),
}

const start = async (name: string) => {
  const notices: string[] = []
  const notify = ({ message }: { readonly message: string }): void => void notices.push(message)
  const { stateMachine, store$ } = diskState(join(root, name), { notify })({ limits: {}, scheduler: hasty })
  const { open: state, abandon } = await opened(stateMachine as DurableStateMachine<Uint8Array, KvResult>)
  const put = (index: number): Promise<unknown> => {
    const command = { _tag: 'Put', key: key(`${index}`), value: new Uint8Array(0), prevKv: false } as const
    return done(state.apply([{ index: logIndex(index), term: term(1), command: encodeRequest({ caller: anonymous, command }) }]))
  }
  return { state, abandon, notices, put, store: (): Store => store$.value }
}

it('a state on a full disk takes commands and answers, reports it once, and is written when there is space', async () => {
  const { state, abandon, notices, put, store } = await start('waits')
  await put(1)
  await done(state.sync())
  lacking = 'room'
  await put(2)
  let isDone = false
  const synced = done(state.sync()).then(() => (isDone = true))
  for (let tries = 0; tries < 3; tries++) await firstValueFrom(refused)
  await put(3)
  expect([isDone, store().keys.size, notices]).toEqual([false, 3, [expect.stringMatching('No space is left.*it goes on by itself')]])
  lacking = 'nothing'
  await synced
  abandon()
  const again = await start('waits')
  expect(again.state.applied()?.index).toBeGreaterThanOrEqual(2)
  again.abandon()
})

it('closing does not wait for space, and leaves the last state that was written', async () => {
  const { state, abandon, put } = await start('closes')
  await put(1)
  await done(state.sync())
  lacking = 'room'
  await put(2)
  const synced = done(state.sync())
  await firstValueFrom(refused)
  abandon()
  await expect(synced).rejects.toMatchObject({ _tag: 'StateMachineFailed' })
  lacking = 'nothing'
  const again = await start('closes')
  expect(again.state.applied()?.index).toBe(1)
  again.abandon()
})

it('a snapshot of the leader waits for space too', async () => {
  const { state: leader, put, store, abandon: leave } = await start('leader')
  await put(1)
  const { state, abandon, notices } = await start('follower')
  lacking = 'room'
  // oxlint-disable-next-line typescript/require-await
  const pieces = async function* (): AsyncGenerator<Uint8Array, void> {
    yield encodeSnapshot(store())
  }
  const replaced = done(state.replace(pieces()))
  await firstValueFrom(refused)
  lacking = 'nothing'
  await replaced
  expect([state.applied()?.index, notices.length]).toEqual([leader.applied()?.index, 1])
  abandon()
  leave()
})

it.each(['engine', 'header'] as const)('a disk that has room and cannot be written stops the server: %s', async (what) => {
  const { state, abandon, notices, put } = await start(what)
  lacking = what
  await put(1)
  const message = expect.stringMatching('Writing the state in .* failed .*Input/output error.*Check the disk') as unknown
  await expect(done(state.sync())).rejects.toMatchObject({ _tag: 'StateMachineFailed', message })
  await expect(put(2)).rejects.toMatchObject({ message })
  expect(notices).toEqual([])
  abandon()
})
