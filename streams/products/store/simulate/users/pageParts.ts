import type { ConnectTuning } from '../../page/options.js'
import type { User } from '../../serve/user.js'
import type { Process } from '../../../../testing/runtime/process.js'
import type { UserCode } from './code.js'
import type { SiteData } from './siteData.js'

/** The things that a page gets from its browser. */
export interface PageParts {
  /** The name of the simulated user. */
  readonly name: string
  /** The same user, as `authenticate` has given it. */
  readonly user: User | null
  readonly token: () => string
  readonly code: UserCode
  readonly process: Process
  /** Gets the events of the browser. */
  readonly window: EventTarget
  readonly webSocket: ConnectTuning['webSocket']
  readonly data: SiteData
  /** The keys of the servers, by the name of their history. */
  readonly pagesKeys: ReadonlyMap<string | null, string>
}
