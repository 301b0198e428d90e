import {
  combineLatest,
  distinctUntilChanged,
  EMPTY,
  filter,
  ignoreElements,
  map,
  mergeMap,
  type Observable,
  pairwise,
  switchMap,
} from 'rxjs'
import { membersOf } from '../../../../src/raft/state/configuration.js'
import { supports } from '../../../../src/values/formats.js'
import { isUnverified, nameOf, ofFormerFormat, reportOf } from '../../../../src/products/store/versions/formerCode.js'
import { changesOf } from '../../../base/rx/hotInternals.js'
import { present } from '../../../base/rx/present.js'
import { majorChangesOf } from '../../../server/life/majorChanges.js'
import { afterReplay } from '../log/warnings.js'
import type { VersionContext } from './context.js'
import { majorStoreChanges } from '../log/majorChanges.js'

/** Code of the application that has written entries of the log, and who still needs it to start. */
export interface FormerCode {
  /** The members that need it. Once there are none, it can go. */
  readonly members: ReadonlyArray<string>
  /** The keys of `migrations` that it is about. */
  readonly migrations: ReadonlyArray<number>
  /** True if it is also about the reducers that wrote the log under rxraft 0.3.0 or older. */
  readonly reducers: boolean
  /** These fields as a sentence for an operator. */
  readonly message: string
}

export const formerCodeOf = ({ raft, store$, migrations: own }: VersionContext): FormerCode | null => {
  const replica = store$.value
  const server = present(raft.state$)
  if (server === null || replica.version === 0) return null
  const isFormer = !supports(replica, 'changes')
  const code = isFormer ? ofFormerFormat(0, replica.version) : replica.codeInLogs
  if (code === null) return null
  const { versions, reducers, saved } = code
  const migrations = versions.filter((to) => to in own)
  const members = membersOf(server.log.configuration).flatMap((member) => (saved?.includes(nameOf(member)) === false ? member.id : []))
  const what = [
    ...(reducers ? ['the reducers that wrote the log of the former format'] : []),
    ...migrations.map((to) => `migrations[${to}]`),
  ]
  if (what.length === 0) return null
  // A backup is a snapshot, so it needs no reducer.
  const ofBackups = members.length === 0 && migrations.length > 0 ? ' An older backup may.' : ''
  return { members, migrations, reducers, message: sentenceOf(what.join(', and '), members, isFormer) + ofBackups }
}

const sentenceOf = (what: string, members: ReadonlyArray<string>, isFormer: boolean): string => {
  if (members.length === 0) return `No member needs ${what} any more.`
  const until = isFormer ? 'until the log has a new format, and each has taken a snapshot' : 'until there is a snapshot'
  return `Keep ${what}: a start of ${members.join(', ')} needs that ${until}.`
}

/** Tells the log when this server's snapshot has replaced the entries that need code. Emits nothing. */
export const reportSnapshots = ({ raft, state$, store$, caughtUp$, execute }: VersionContext): Observable<never> => {
  const log$ = majorChangesOf(state$).pipe(
    map(({ log }) => log),
    distinctUntilChanged((a, b) => a.base.index === b.base.index && a.configuration === b.configuration),
  )
  const code$ = majorStoreChanges(store$).pipe(distinctUntilChanged((a, b) => a.codeInLogs === b.codeInLogs && a.hashCheck === b.hashCheck))
  return combineLatest([log$, code$]).pipe(
    map(([{ base, configuration }, replica]) => {
      const members = membersOf(configuration)
      const own = members.find(({ id }) => id === raft.id)
      if (own === undefined || replica.codeIndex > base.index || isUnverified(replica, own)) return null
      return reportOf(replica.codeInLogs, nameOf(own), members.map(nameOf))
    }),
    distinctUntilChanged((a, b) => JSON.stringify(a) === JSON.stringify(b)),
    switchMap((saved) => (saved === null ? EMPTY : caughtUp$.pipe(mergeMap(() => execute(saved))))),
    ignoreElements(),
  )
}

/** Emits the message that the former code can go, when the last member has reported its snapshot. */
export const noLongerNeeded = (context: VersionContext): Observable<string> =>
  afterReplay(context.raft, context.store$).pipe(
    changesOf(({ codeInLogs }) => codeInLogs?.saved === null),
    pairwise(),
    filter(([, isOver]) => isOver),
    mergeMap(() => [formerCodeOf(context)?.message ?? []].flat()),
  )
