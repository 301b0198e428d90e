import type { Observable, SchedulerLike } from 'rxjs'
import type { RequestOf } from './protocol.js'

/** A command whose reducer has thrown, and its line of JSON. */
export interface ThrownLine {
  readonly type: string
  readonly line: string
}

const maxTypes = 64
const maxLineLength = 1 << 16
/** A line quotes a user's data, which no erasure reaches here. */
const keepMs = 24 * 3_600_000

/**
 * Keeps the last line of each type of command, because an operator opens the dashboard after the errors. The returned
 * function gives those lines, the oldest first, if a request asks for them.
 */
export const keepLastErrors = (
  thrown$: Observable<ThrownLine>,
  scheduler: SchedulerLike,
): ((request: RequestOf<'Follow'>) => ReadonlyArray<string> | undefined) => {
  const kept = new Map<string, { readonly line: string; readonly at: number }>()
  const forget = (): void => {
    for (const [type, { at }] of kept) if (kept.size > maxTypes || scheduler.now() - at > keepMs) kept.delete(type)
  }
  thrown$.subscribe(({ type, line }) => {
    kept.delete(type)
    if (line.length <= maxLineLength) kept.set(type, { line, at: scheduler.now() })
    forget()
  })
  return ({ withLastErrors }) => {
    forget()
    return withLastErrors === true ? Array.from(kept.values(), ({ line }) => line) : undefined
  }
}
