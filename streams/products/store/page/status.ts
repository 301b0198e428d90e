import { type BehaviorSubject, distinctUntilChanged, EMPTY, map, merge, type Observable } from 'rxjs'
import type { Outbox } from '../dispatch/outbox.js'
import { type ExternalStore, externalStore } from '../read/stateReader.js'
import { shallow } from '../read/shallow.js'
import { matchesVersion, type PageState } from './pageState.js'

/**
 * The phase, the user and the pending commands of a page.
 *
 * @example
 * const note = ({ phase, pending }: PageStatus) => (phase === 'Loading' ? 'Loading…' : `${pending} changes wait`)
 */
export interface PageStatus {
  /**
   * The source of the state. `Loading`: it is only the initial one. `Restored`: an earlier page has stored it.
   * `Received`: a server has sent it.
   */
  readonly phase: 'Loading' | 'Restored' | 'Received'
  /** The id of the page's user. Null if it has none, or none is known yet. */
  readonly user: string | null
  /** The number of commands that have not ended. */
  readonly pending: number
  /** True if closing the page now loses no command: none is pending, or `offline` has stored them all. */
  readonly isSaved: boolean
  /** The active version of the store. Null before it is known. */
  readonly version: number | null
  /**
   * How the page's option `version` compares with the active version. `Outdated` means that the page must be reloaded,
   * and `Early` that its version is not active yet. In both cases the page's state is frozen.
   */
  readonly fit: 'Current' | 'Outdated' | 'Early'
}

export interface StatusOptions {
  readonly page$: BehaviorSubject<PageState>
  readonly outbox: Pick<Outbox<PageState>, 'changed$' | 'size'>
  readonly builtFor: number | undefined
  /** Undefined if nothing is stored. */
  readonly unsaved$: BehaviorSubject<number> | undefined
}

export const statusOf = ({
  page$,
  outbox,
  builtFor,
  unsaved$,
}: StatusOptions): { readonly status$: Observable<PageStatus>; readonly store: ExternalStore<PageStatus> } => {
  let last: PageStatus | undefined
  const present = (): PageStatus => {
    const { phase, user, version } = page$.value
    const status: PageStatus = {
      phase: phase === 'Unidentified' ? 'Loading' : phase,
      user,
      pending: outbox.size,
      isSaved: outbox.size === 0 || unsaved$?.value === 0,
      version: version || null,
      fit: compareVersions(version, builtFor),
    }
    return last !== undefined && shallow(last, status) ? last : (last = status)
  }
  const saved$: Observable<unknown> = unsaved$ ?? EMPTY
  const status$ = merge(outbox.changed$, saved$, page$).pipe(map(present), distinctUntilChanged())
  return { status$, store: externalStore(status$, present, present()) }
}

const compareVersions = (active: number, builtFor: number | undefined): PageStatus['fit'] => {
  if (active === 0 || matchesVersion(active, builtFor)) return 'Current'
  return active > builtFor! ? 'Outdated' : 'Early'
}
