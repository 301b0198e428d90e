import { either } from 'fp-ts'
import type { Observable, SchedulerLike } from 'rxjs'
import { fn, scheduler, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { readText } from '../text/file.js'
import { realClock } from '../time/clock.js'
import { warn } from '../warn.js'
import { type Credentials, credentialsProblem } from './credentials.js'
import { rereading } from './rereading.js'

/** The options of `credentialFiles`. */
export interface CredentialFilesOptions {
  /** The time between two looks at the files. Default 10,000. */
  readonly everyMs?: number
  /** Called when changed files cannot be used, once for each change. The former ones stay. Default: the console. */
  readonly onTrouble?: (message: string) => void
  /** The clock for its timers. Default: real time. */
  readonly scheduler?: SchedulerLike
}

/**
 * Credentials from files in PEM. It emits them at the beginning and after each change, so a new certificate counts
 * without a restart. It leaves out files that do not fit together, for example a new certificate whose key is not
 * written yet. If that is so at the beginning, it fails with `{ _tag: 'CredentialsUnusable', message }`.
 *
 * @example
 * const tls = credentialFiles({ ca: '/etc/rxraft/ca.pem', cert: '/etc/rxraft/n1.pem', key: '/etc/rxraft/n1.key' })
 * tcpNetwork({ id: 'n1', clusterId: 'shop', incarnation, listen: { host: '10.0.0.1', port: 7501 }, peers: {}, tls })
 */
export const credentialFiles = <C extends Partial<Credentials>>(files: C, options: CredentialFilesOptions = {}): Observable<C> => {
  const resolved = checked(options, defaults, { everyMs: whole(), onTrouble: fn, scheduler })
  return rereading(() => readCredentials(files), 'CredentialsUnusable', resolved)
}

const defaults = { everyMs: 10_000, onTrouble: warn, scheduler: realClock }

/** The texts by the names of their files. Left: a sentence that says what is wrong. */
export const readCredentials = async <C extends Partial<Credentials>>(files: C): Promise<either.Either<string, C>> => {
  const texts: Record<string, string> = {}
  for (const [name, file] of Object.entries(files)) {
    const text = await readText(file)
    if (either.isLeft(text)) return text
    texts[name] = text.right
  }
  const credentials = texts as C
  const problem = credentialsProblem(credentials)
  if (problem === null) return either.right(credentials)
  const names = Object.values(files).join(', ')
  return either.left(`${names} cannot be used (${problem}): give certificates and their key in PEM that fit together.`)
}
