import { inspect, type InspectOptions } from 'node:util'
import {
  catchError,
  concat,
  defer,
  EMPTY,
  map,
  Observable,
  of,
  type SchedulerLike,
  Subscription,
  switchMap,
  takeWhile,
  type TeardownLogic,
  timeout,
  timer,
} from 'rxjs'
import type { StoreCommand } from '../../../../src/products/store/format/command.js'
import { repeatAfter } from '../../../base/rx/repeating.js'
import { checkUser } from '../../../../src/products/store/format/users.js'
import { ignoreRejection } from '../../../../src/values/ignoreRejection.js'
import type { ResolvedServeStore, User } from './options.js'
import { messageOf, unlessThrown } from '../../../../src/thrown.js'
import { millisecondsOf } from '../../../../src/options/time.js'

/** Reports that a function of the program has failed. */
export type ReportError = (what: string, error: unknown) => void

/** Each function of the program gets at most this many lines in that time, because any page can make it fail. */
const maxLines = 20
const linesPerMs = 60_000

const textOf = (error: unknown, options?: InspectOptions): string =>
  typeof error === 'string' ? error : (unlessThrown(() => inspect(error, options)) ?? messageOf(error))

/** Reports each error as one line, and not twice in a row. It may quote a page, so it loses its control characters. */
export const errorReporter = (onTrouble: (warning: string) => void, clock: Pick<SchedulerLike, 'now'>): ReportError => {
  const lines = new Map<string, number>()
  let countedSince = clock.now()
  let last = ''
  return (what, error) => {
    const warning = `${what}: ${textOf(error)}`.slice(0, 2_000).replace(/[\p{Cc}\s]+/gu, ' ')
    if (warning === last) return
    if (clock.now() >= countedSince + linesPerMs) {
      lines.clear()
      countedSince = clock.now()
    }
    const count = (lines.get(what) ?? 0) + 1
    if (count > maxLines) return
    lines.set(what, count)
    last = warning
    onTrouble(count < maxLines ? warning : `${warning} (Further such lines are left out for up to a minute.)`)
  }
}

/** The verdict on a token. `user` is null for a page that is let in without one. */
export type TokenVerdict = { readonly _tag: 'Granted'; readonly user: User | null } | { readonly _tag: 'Refused' }

const refused: TokenVerdict = { _tag: 'Refused' }

/** How long `authenticate` may take. Then the token is refused: a hung call must not keep a revoked one alive. */
const authenticateMs = 10_000

/** Who may connect, for how long, and what they may dispatch. Whatever fails here refuses. */
export class PageAccess {
  constructor(
    private readonly options: ResolvedServeStore,
    private readonly report: ReportError,
    private readonly now: () => number,
  ) {}

  /**
   * Emits the verdict on a token, and again each time that it is checked. Ends with the first refusal.
   *
   *   authenticate   -g---g---g
   *   verdicts       -g---g---g-(r|)     the token expires
   */
  verdicts(token: string | null): Observable<TokenVerdict> {
    const { reauthenticateMs, checksAllAgain, scheduler } = this.options
    return this.verdict(token).pipe(
      repeatAfter(reauthenticateMs, scheduler),
      takeWhile((verdict) => verdict._tag === 'Granted' && (verdict.user !== null || checksAllAgain), true),
      switchMap((verdict) => concat(of(verdict), this.expiry(verdict))),
      takeWhile(({ _tag }) => _tag === 'Granted', true),
    )
  }

  /** Tells `onPage` that a page has come, and at the unsubscription that it has gone. Emits nothing. */
  visit(user: User | null): Observable<never> {
    const guarded = (call: () => void): void => {
      try {
        call()
      } catch (error) {
        this.report('`onPage` has failed', error)
      }
    }
    return new Observable(() => {
      const visit = new Subscription()
      guarded(() => visit.add(teardownIn(this.options.onPage?.(user))))
      return () => guarded(() => visit.unsubscribe())
    })
  }

  /** Why the user may not dispatch the command; null if they may. */
  whyNot(command: StoreCommand, user: User | null): string | null {
    const { mayDispatch } = this.options
    try {
      const verdict: unknown = mayDispatch === undefined ? true : ignoreRejection(mayDispatch(command, user))
      if (verdict === true) return null
      if (typeof verdict === 'string' && verdict !== '') return verdict.slice(0, 1_000)
      if (typeof verdict === 'object' && verdict !== null) throw new TypeError('It must return true, false or a string, not a promise.')
      return `${command.type}: this user may not dispatch it`
    } catch (error) {
      this.report('`mayDispatch` has failed, and the command is refused', error)
      return `${command.type}: the server failed to check it, and its log says why`
    }
  }

  private verdict(token: string | null): Observable<TokenVerdict> {
    const { authenticate, scheduler } = this.options
    const failed = (error: unknown): Observable<false> => {
      this.report('`authenticate` has failed, and the page is refused', withoutToken(error, token))
      return of(false)
    }
    return defer(() => Promise.resolve(authenticate(token))).pipe(
      timeout({ first: authenticateMs, scheduler, with: () => failed('It gave no answer within ten seconds.') }),
      catchError(failed),
      map((result) => this.verdictOn(result)),
    )
  }

  private verdictOn(result: unknown): TokenVerdict {
    if (result === true) return { _tag: 'Granted', user: null }
    if (!result) return refused
    try {
      const user = (typeof result === 'string' ? { id: result } : result) as User
      checkUser('id', user.id)
      const { view, mayDispatch } = this.options
      if (view === undefined || mayDispatch === undefined)
        throw new TypeError('With users, give `serveStore` a `view` and `mayDispatch`. `(state) => state` and `() => true` allow all.')
      const expiresAt = expiryOf(user)
      if (expiresAt !== undefined && (!Number.isFinite(expiresAt) || (expiresAt < in1973 && this.now() > in1973)))
        throw new TypeError('`expiresAt` must be a Date, an Instant or milliseconds since 1970. The `exp` of a JWT has seconds.')
      return expiresAt !== undefined && expiresAt <= this.now() ? refused : { _tag: 'Granted', user }
    } catch (error) {
      this.report('`authenticate` has named a user, and the page is refused', messageOf(error))
      return refused
    }
  }

  private expiry(verdict: TokenVerdict): Observable<TokenVerdict> {
    const expiresAt = verdict._tag === 'Granted' ? expiryOf(verdict.user) : undefined
    if (expiresAt === undefined) return EMPTY
    return timer(Math.max(0, expiresAt - this.now()), this.options.scheduler).pipe(map(() => refused))
  }
}

const teardownIn = (returned: unknown): TeardownLogic => {
  const given = ignoreRejection(returned) as { readonly unsubscribe?: unknown } | undefined
  if (given === undefined || typeof given === 'function' || typeof given.unsubscribe === 'function') return given as TeardownLogic
  throw new TypeError('It must return nothing, a function or a subscription, not a promise.')
}

/**
 * An error may quote the token, which must stay out of logs. A short one is not a secret, and may be part of any word.
 */
const withoutToken = (error: unknown, token: string | null): string => {
  const text = textOf(error, { maxStringLength: null })
  return token === null || token.length < 8 ? text : text.replaceAll(token, '(the token)')
}

/** A smaller time is one in seconds. */
const in1973 = 1e11

const expiryOf = (user: User | null): number | undefined => (user?.expiresAt === undefined ? undefined : millisecondsOf(user.expiresAt))
