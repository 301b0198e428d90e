import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll } from '@jest/globals'
import { type SchedulerLike, Subscription } from 'rxjs'
import type { KvResult, Store } from '../../../../src/products/kv/index.js'
import { logIndex, term } from '../../../../src/raft/ids.js'
import { realClock } from '../../../../streams/base/time/clock.js'
import { diskState } from '../../../../streams/products/kv/disk/diskState.js'
import type { Images } from '../../../../streams/products/kv/server/images.js'
import type { DurableStateMachine, OpenStateMachine } from '../../../../streams/stateMachine/durableStateMachine.js'
import type { DiskNotice } from '../../../../streams/storage/disk/notice.js'
import { done, opened } from '../../../../streams/testing/conformance/use.js'

const root = mkdtempSync(join(tmpdir(), 'rxraft-state-'))
afterAll(() => rm(root, { recursive: true }))
let directories = 0

/** A clock that an hour passes on between two looks. So no reader holds up a compaction. */
const hasty = (): SchedulerLike => {
  let now = 0
  return {
    now: () => (now += 3_600_000),
    schedule: (work, delay = 0, state) => realClock.schedule(work as () => void, Math.min(delay, 1_000), state),
  }
}

/** Opens the state in a directory for a while. */
export class Disk {
  readonly directory = join(root, `${++directories}`)
  readonly notices: DiskNotice[] = []
  private life = new Subscription()
  private state!: OpenStateMachine<Uint8Array, KvResult>
  private read!: () => Store
  images!: NonNullable<Images['onDisk']>
  usedBytes!: () => number

  async open(scheduler = hasty()): Promise<void> {
    const { stateMachine, store$, usedBytes, images } = diskState(this.directory, { notify: (notice) => this.notices.push(notice) })({
      limits,
      scheduler,
    })
    const { open, abandon } = await opened(stateMachine as DurableStateMachine<Uint8Array, KvResult>)
    this.state = open
    this.images = images!.onDisk!
    this.usedBytes = usedBytes!
    this.read = () => store$.value
    this.life = new Subscription(abandon)
  }

  get told(): ReadonlyArray<string> {
    return this.notices.map(({ message }) => message)
  }

  get store(): Store {
    return this.read()
  }

  async apply(index: number, command: Uint8Array): Promise<KvResult> {
    const results = (await done(this.state.apply([{ index: logIndex(index), term: term(1), command }]))) as ReadonlyArray<KvResult>
    return results[0]!
  }

  sync = (): Promise<unknown> => done(this.state.sync())
  replace = (bytes: Uint8Array): Promise<unknown> => this.replaceBy(inPieces(bytes))
  replaceBy = (pieces: AsyncIterable<Uint8Array>): Promise<unknown> => done(this.state.replace(pieces))
  check = (bytes: Uint8Array, index = 0): Promise<unknown> => done(this.images.check(inPieces(bytes), index))
  copy = () => this.state.read() as AsyncIterable<Uint8Array>
  close = (): void => this.life.unsubscribe()
}

export const limits = { maxHistoryRevisions: 20 }

// oxlint-disable-next-line typescript/require-await
async function* inPieces(bytes: Uint8Array): AsyncGenerator<Uint8Array, void> {
  const each = Math.max(1_000, bytes.length >> 4)
  for (let at = 0; at < bytes.length; at += each) yield bytes.subarray(at, at + each)
}
