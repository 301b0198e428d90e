import { expect, it } from '@jest/globals'
import { readdirSync } from 'node:fs'
import { defer, firstValueFrom, NEVER, of, Subject, throwError, timer, VirtualTimeScheduler } from 'rxjs'
import { snapshotRef } from '../../../src/raft/ids.js'
import { diskStorage } from '../../../streams/storage/disk/diskStorage.js'
import type { Done, FileSystem } from '../../../streams/storage/disk/fileSystem.js'
import type { DiskNotice } from '../../../streams/storage/disk/notice.js'
import { snapshotAgainMs, waitingForSpace } from '../../../streams/storage/disk/freeSpace.js'
import { command, dataDirectory, done, errorOf, found, hardState, hasty, opened, persist, pointer, snapshotBytes } from '../support.js'

const noSpace = (code: string): NodeJS.ErrnoException => Object.assign(new Error(`${code}: as told`), { code })

/** A server's disk that can be full: then a call writes the first bytes, and the next one finds no space. */
const start = async (code = 'ENOSPC') => {
  const directory = await dataDirectory()
  const disk = { isFull: false, refused: 0, onRefusal: (): void => undefined }
  let isBegun = false
  const fileSystem: FileSystem = {
    ...hasty,
    write: (fd, bytes, offset, length, position, answer) => {
      if (!disk.isFull) return hasty.write(fd, bytes, offset, length, position, answer)
      isBegun = !isBegun
      if (isBegun) return hasty.write(fd, bytes, offset, Math.min(20, length - 1), position, answer)
      disk.refused++
      setImmediate(() => {
        answer(noSpace(code))
        disk.onRefusal()
      })
    },
  }
  const scheduler = new VirtualTimeScheduler()
  const notices: string[] = []
  const told = new Subject<string>()
  const notify = ({ _tag }: DiskNotice): void => {
    notices.push(_tag)
    told.next(_tag)
  }
  const options = { fileSystem, scheduler, growBytes: 1, notify }
  const { open, abandon } = await opened(diskStorage(directory, options))
  return {
    directory,
    disk,
    open,
    abandon,
    notices,
    /** Waits for the next notice. */
    told: () => firstValueFrom(told),
    /** Waits until the disk has refused a write. */
    refused: () => new Promise<void>((resolve) => (disk.onRefusal = resolve)),
    /** Lets enough time pass for another try. */
    tryAgain: () => scheduler.flush(),
  }
}

const first = persist({ hardState: hardState(1, 'n1'), entries: [command(1, 'a')] })
const second = persist({ firstIndex: 2, entries: [command(1, 'a longer command')] })

it.each(['ENOSPC', 'EDQUOT'])(
  'a write that finds no room (%s) is not acknowledged, told once, and done when there is room',
  async (code) => {
    const { directory, disk, open, notices, refused, tryAgain } = await start(code)
    await done(open.write([first]))
    disk.isFull = true
    let isDone = false
    const written = done(open.write([second])).then(() => (isDone = true))
    for (let tries = 1; tries <= 3; tries++) {
      await refused()
      expect({ isDone, notices, refused: disk.refused }).toEqual({ isDone: false, notices: ['Full'], refused: tries })
      if (tries === 3) disk.isFull = false
      tryAgain()
    }
    await written
    await done(open.close())
    expect((await found(directory)).log.lastIndex).toBe(2)
  },
)

it('a snapshot that finds no space gives its own to the log, and is stored when there is more', async () => {
  const { directory, disk, open, told, tryAgain } = await start()
  await done(open.write([first]))
  const data = snapshotBytes(1, 200_000)
  const { ref, base } = pointer(1, data.length, 1)
  disk.isFull = true
  const stored = done(open.snapshots.store({ _tag: 'StoreSnapshot', from: null, ref, base, offset: 0, data, last: true }))
  expect(await told()).toBe('Full')
  disk.isFull = false
  await done(open.write([second]))
  expect(readdirSync(directory).filter((name) => name.endsWith('.snapshot'))).toEqual([])
  tryAgain()
  await stored
  await done(open.write([persist({ snapshot: pointer(1, data.length, 1), firstIndex: 3 })]))
  await done(open.close())
  expect((await found(directory)).snapshot).toEqual({ ref: snapshotRef(1), size: data.length })
})

it('a snapshot waits about as long as the disk was full, and at most 30 seconds', () => {
  const scheduler = new VirtualTimeScheduler()
  const triedAtMs: number[] = []
  const write = defer(() => {
    triedAtMs.push(scheduler.now())
    return triedAtMs.length < 8 ? throwError(() => noSpace('ENOSPC')) : of('written')
  })
  const again = (tries: number) => timer(snapshotAgainMs(tries), scheduler)
  const written: string[] = []
  write.pipe(waitingForSpace(() => undefined, again, NEVER)('a snapshot')).subscribe((value) => written.push(value))
  scheduler.flush()
  expect(triedAtMs).toEqual([0, 1_000, 3_000, 7_000, 15_000, 31_000, 61_000, 91_000])
  expect(written).toEqual(['written'])
})

it('closing does not wait for space', async () => {
  const { directory, disk, open, refused } = await start()
  await done(open.write([first]))
  disk.isFull = true
  const written = errorOf(open.write([second]))
  await refused()
  await done(open.close())
  expect(await written).toMatchObject({ _tag: 'StorageFull' })
  expect((await found(directory)).log.lastIndex).toBe(1)
})

it.each(['EMFILE', 'ENFILE'])('a disk that finds no free file descriptor (%s) waits for one, and tells the operator once', async (code) => {
  const directory = await dataDirectory()
  let refusals = 0
  const refusing =
    <Args extends ReadonlyArray<unknown>, A>(open: (...all: [...Args, Done<A>]) => void) =>
    (...all: [...Args, Done<A>]): void => {
      if (refusals-- > 0) setImmediate(() => (all.at(-1) as Done<A>)(noSpace(code)))
      else open(...all)
    }
  const fileSystem: FileSystem = {
    ...hasty,
    open: refusing((...all) => hasty.open(...all)),
    readdir: refusing((...all) => hasty.readdir(...all)),
  }
  const notices: string[] = []
  const { open } = await opened(diskStorage(directory, { fileSystem, segmentBytes: 1, notify: ({ _tag }) => notices.push(_tag) }))
  refusals = 3
  await done(open.write([first])) // It is larger than a segment, so the next write begins a new one.
  await done(open.write([second]))
  await done(open.close())
  expect([refusals < 0, notices]).toEqual([true, ['NoFileLeft']])
  expect((await found(directory)).log.lastIndex).toBe(2)
})
