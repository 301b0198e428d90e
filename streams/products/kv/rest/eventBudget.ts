import type { Release } from '../../../base/http/byteBudget.js'

/**
 * Counts the bytes of long events that are being sent to watches. All watches share the values of a revision, so these
 * count once.
 */
export interface EventBudget {
  readonly bytes: number
  /** Counts an event until it is released. Beyond the bound, the watches that are furthest behind are closed. */
  hold(revision: number, bytes: number, cut: () => void): Release
}

interface BufferedEvent {
  bytes: number
  readonly cuts: Set<() => void>
}

export const eventBudget = (maxBytes: number): EventBudget => {
  const held = new Map<number, BufferedEvent>()
  let bytes = 0

  const release = (revision: number, cut: () => void): void => {
    const at = held.get(revision)
    if (at?.cuts.delete(cut) !== true || at.cuts.size > 0) return
    held.delete(revision)
    bytes -= at.bytes
  }

  /** Keeps the newest event, even if it exceeds the bound alone: it must still be sent. */
  const evict = (): void => {
    while (bytes > maxBytes && held.size > 1) {
      const oldest = Math.min(...held.keys())
      for (const cut of held.get(oldest)!.cuts) {
        release(oldest, cut)
        cut()
      }
    }
  }

  return {
    get bytes() {
      return bytes
    },
    hold: (revision, size, cut) => {
      const at = held.get(revision) ?? { bytes: 0, cuts: new Set() }
      held.set(revision, at)
      at.cuts.add(cut)
      bytes += Math.max(0, size - at.bytes)
      at.bytes = Math.max(size, at.bytes)
      evict()
      return () => release(revision, cut)
    },
  }
}
