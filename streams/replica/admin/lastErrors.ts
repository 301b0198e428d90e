import { option } from 'fp-ts'
import { exhaustMap, interval, map, type Observable, type SchedulerLike, takeUntil, takeWhile, tap } from 'rxjs'
import type { RequestOf } from './protocol.js'

/** A command whose reducer has thrown. */
export interface ThrownCommand {
  readonly type: string
  readonly bytes: number
  /** Its line of JSON. With a codec of its own, a command may be slow or impossible to write. */
  readonly line: () => string
}

const maxTypes = 64
const maxBytes = 1 << 16
/** A command has a user's data, which no erasure reaches here. */
const keepMs = 24 * 3_600_000
const forgetEveryMs = 60_000

/**
 * Keeps the last command of each type, because an operator opens the dashboard after the errors. The returned function
 * gives their lines, the oldest first, if a request asks for them.
 */
export const keepLastErrors = (
  thrown$: Observable<ThrownCommand>,
  stopped$: Observable<unknown>,
  scheduler: SchedulerLike,
): ((request: RequestOf<'Follow'>) => ReadonlyArray<string> | undefined) => {
  const kept = new Map<string, { readonly line: () => string; readonly at: number }>()
  const forget = (): void => {
    for (const [type, { at }] of kept) if (kept.size > maxTypes || scheduler.now() - at >= keepMs) kept.delete(type)
  }
  const keep = ({ type, bytes, line }: ThrownCommand): void => {
    kept.delete(type)
    if (bytes <= maxBytes) kept.set(type, { line, at: scheduler.now() })
    forget()
  }
  const forgetting$ = interval(forgetEveryMs, scheduler).pipe(
    tap(forget),
    map(() => kept.size),
    takeWhile((size) => size > 0),
  )
  thrown$
    .pipe(
      tap(keep),
      exhaustMap(() => forgetting$),
      takeUntil(stopped$),
    )
    .subscribe()
  return ({ withLastErrors }) =>
    withLastErrors === true ? [...kept.values()].flatMap(({ line }) => option.toNullable(option.tryCatch(line)) ?? []) : undefined
}
