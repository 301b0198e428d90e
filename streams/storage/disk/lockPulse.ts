import { either } from 'fp-ts'
import { closeSync, fstatSync, openSync } from 'node:fs'
import { utimes } from 'node:fs/promises'
import { setTimeout as pause } from 'node:timers/promises'
import { repeat, throttle } from 'rxjs'
import { realClock, wallNowOf } from '../../base/time/clock.js'
import { attempt, hasCode } from './errors.js'
import { quietTimer } from './quietTimer.js'

/*
 * Another machine on a network volume can reach neither the holder of a lock nor its socket. So the holder touches its
 * file once a second, and a process that cannot judge the holder watches that file before it takes over.
 */

const beatMs = 1_000
const watchMs = 5 * beatMs
/** A write that begins before this time has two seconds to end before a watch can. */
const overdueMs = 3 * beatMs

const wallNow = /* @__PURE__ */ wallNowOf(realClock)

export interface Pulse {
  /** True if another machine may soon take the holder for dead, or has done so. */
  readonly isOverdue: () => boolean
  readonly stop: () => void
}

/** A beat is a single call, because each further one would wait for a turn of a busy event loop. */
export const startPulse = (file: string, isHeld: () => Promise<boolean>): Pulse => {
  let beatAt = wallNow()
  /** The pauses after which no look has found the lock still held. */
  let lapses = 0
  const isLate = (): boolean => Math.abs(wallNow() - beatAt) > overdueMs
  const beat = async (): Promise<void> => {
    const now = wallNow()
    await utimes(file, now / 1_000, now / 1_000)
    const hasLapsed = isLate()
    beatAt = now
    if (!hasLapsed) return
    lapses++
    void isHeld().then((isSo) => isSo && lapses--)
  }
  const beating = quietTimer(beatMs)
    .pipe(
      repeat(),
      // One beat at a time. A busy loop hears of a beat's end after the next is due, so that one is not dropped.
      throttle(() => beat().catch(() => undefined), { trailing: true }),
    )
    .subscribe()
  return { isOverdue: () => lapses > 0 || isLate(), stop: () => beating.unsubscribe() }
}

/**
 * True as soon as the file changes. The time since its last change shortens the watch, as far as two clocks agree on
 * it: this machine's, and the volume's, which has stamped the file `justWritten`.
 */
export const hasPulse = async (file: string, justWritten: string): Promise<boolean> => {
  const first = changedAt(file)
  if (first === null) return false
  const silentMs = Math.max(0, Math.min(wallNow(), changedAt(justWritten) ?? 0) - first)
  for (let leftMs = watchMs - silentMs; leftMs > 0; leftMs -= beatMs / 4) {
    await pause(beatMs / 4)
    const now = changedAt(file)
    if (now !== first) return now !== null
  }
  return false
}

/** The file is opened, because NFS answers a `stat` from its cache. Null if it is gone. */
const changedAt = (file: string): number | null => {
  const fd = attempt(() => openSync(file, 'r'))
  if (either.isLeft(fd) && hasCode(fd.left, 'ENOENT', 'ESTALE')) return null
  if (either.isLeft(fd)) throw fd.left
  try {
    return fstatSync(fd.right).ctimeMs
  } finally {
    closeSync(fd.right)
  }
}
