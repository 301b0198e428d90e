import { closeSync, openSync, readFileSync } from 'node:fs'
import { devNull } from 'node:os'

/** The number of files and connections that this process may have open. Only Linux reports it, in a file. */
const allowed = (): number => {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity)
  } catch {
    return Infinity
  }
}

/** Kept free for the disk and for connections between servers: a quarter of what is allowed, and so many at most. */
const maxKept = 128

/**
 * Decides whether clients may have one more connection. The system gives each new file the lowest free number, so that
 * number says how many are open.
 */
export const spareFiles = (limit = allowed()): (() => boolean) => {
  const most = limit - Math.min(maxKept, Math.ceil(limit / 4))
  return () => {
    if (limit === Infinity) return true
    try {
      const next = openSync(devNull, 'r')
      closeSync(next)
      return next <= most
    } catch {
      return false
    }
  }
}
