import type { Observable } from 'rxjs'
import type { Failed } from '../../../../src/products/store/page/server.js'
import type { ReportBug } from '../../../base/http/bugs.js'
import type { StoreInternals } from '../internals.js'
import type { PageAccess, ReportError } from './access.js'
import type { Feeds } from './feed.js'
import type { Line } from './line.js'
import type { ResolvedServeStore } from './options.js'

/** What the pages of one server share. */
export interface PagesContext {
  readonly store: StoreInternals
  readonly options: ResolvedServeStore
  readonly feeds: Feeds
  readonly line: Line
  readonly access: PageAccess
  readonly report: ReportError
  readonly reportBug: ReportBug
  /** Emits once, when the store has the key that it keeps. */
  readonly key$: Observable<string>
  /** True while this server knows a leader. It replays the last value. */
  readonly hasLeader$: Observable<boolean>
  /** Pages are let in a few at a time, so a thousand that come at once cause no election. */
  readonly turn$: Observable<void>
  /** Emits when all pages that follow this server must leave it. */
  readonly failed$: Observable<Failed>
}
