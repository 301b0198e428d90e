import {
  catchError,
  concat,
  defer,
  EMPTY,
  map,
  merge,
  mergeMap,
  type Observable,
  of,
  Subject,
  takeUntil,
  tap,
  throwError,
  toArray,
} from 'rxjs'
import type { Range } from '../../../../src/products/kv/command.js'
import { nextRevision, type Revision, revision } from '../../../../src/products/kv/ids.js'
import { type Key, withPrefix } from '../../../../src/products/service/key.js'
import { rootGroup } from '../../../../src/products/kv/part.js'
import type { WatchedPart, WatchMessage } from '../transport.js'
import { WatchError } from '../watchError.js'
import type { Groups } from './groups.js'
import { readAtHolder } from './ranges.js'

/**
 * How far a watch has come: the last revision that it has emitted of each group. The first group is the outermost one,
 * which leads to the others.
 */
export type Position = ReadonlyMap<number, Revision>

/** A message of one group. `position` includes it, and changes with the next message. */
export interface WatchedMessage {
  readonly message: WatchMessage
  readonly position: Position
}

/**
 * The changes of the keys with a prefix, in all groups that have some or get some later. Each group's changes come in
 * order, and so do those of each key, also over a divide. Keep-alives come too. It begins now (null), after a position,
 * or with a revision, which can only belong to one group. Fails with a `WatchError`, or `Refused`.
 *
 *   group 0   -a-b--P---c--      P: it has given a part to group 2
 *   group 2   ----x---y----
 *   result    -a-b--x-y-c--
 */
export const watchPrefix = (groups: Groups, prefix: Key, from: Revision | Position | null): Observable<WatchedMessage> =>
  defer(() => {
    if (from === null) return presentOf(groups, prefix).pipe(mergeMap((position) => watchPrefix(groups, prefix, position)))
    if (typeof from !== 'number') return follow(groups, new Map(from), [...from.keys()][0]!, prefix, null)
    const holders = groups.parts.all.filter((part) => prefix.startsWith(part.prefix)).map(({ group }) => group)
    return fromRevision(groups, prefix, from, [...holders, rootGroup])
  })

/**
 * The history of a group begins when it gets its keys. An older revision is in a group that had them before, so these
 * are asked in turn: `holders` has the latest first. If none has it, the latest says from where to go on.
 */
const fromRevision = (
  groups: Groups,
  prefix: Key,
  first: Revision,
  [group, ...former]: ReadonlyArray<number>,
): Observable<WatchedMessage> => {
  let hasBegun = false
  const isMissing = (error: unknown): boolean => !hasBegun && error instanceof WatchError && error.reason._tag === 'Compacted'
  const begin = tap<WatchedMessage>(({ message }) => (hasBegun ||= message.revision >= first))
  return follow(groups, new Map([[group!, revision(Math.max(0, first - 1))]]), group!, prefix, first).pipe(
    begin,
    catchError((error: unknown) => {
      if (former.length === 0 || !isMissing(error)) throw error
      return fromRevision(groups, prefix, first, former).pipe(
        begin,
        catchError((older: unknown) => throwError(() => (isMissing(older) ? error : older))),
      )
    }),
  )
}

const lookAt = (prefix: Key): Range => ({
  _tag: 'Range',
  range: withPrefix(prefix),
  limit: 0,
  revision: null,
  keysOnly: true,
  count: false,
})

/** Reads the present revision of each group. All known ones are asked at once, so that no later write comes first. */
const presentOf = (groups: Groups, prefix: Key): Observable<Position> => {
  const inner = groups.parts.all.filter((part) => part.prefix.length > prefix.length && part.prefix.startsWith(prefix))
  const known = new Set(inner.map(({ group }) => group))
  const look = (at: Key): Observable<readonly [number, Revision]> =>
    readAtHolder(groups, lookAt(at)).pipe(
      mergeMap(({ group, page: { revision: now, parts = [] } }) =>
        merge(of([group, now] as const), ...parts.flatMap((part) => (known.has(part.group) ? [] : [look(part.prefix)]))),
      ),
    )
  return merge(look(prefix), ...inner.map((part) => look(part.prefix))).pipe(
    toArray(),
    map((found) => new Map([...found.filter(([group]) => !known.has(group)), ...found])),
  )
}

/**
 * Watches one group after its position, and each part that it has given away. `named` is the revision that the caller
 * has named, without a group.
 */
const follow = (
  groups: Groups,
  position: Map<number, Revision>,
  group: number,
  prefix: Key,
  named: Revision | null,
): Observable<WatchedMessage> => {
  const followed = new Set<number>()
  const left$ = new Subject<void>()
  /** The parts that were given away before the watch began. */
  let former: ReadonlySet<number> | undefined

  /** A new group begins where the old one ended. So a key's changes in the old one come first. */
  const isDue = ({ group: to, switchedAt }: WatchedPart, { revision: at, isBehind }: WatchMessage): boolean =>
    position.has(to) || (switchedAt === undefined ? isBehind !== true : at >= switchedAt)

  const enter = (part: WatchedPart): Observable<WatchedMessage> => {
    const isWhole = prefix.startsWith(part.prefix)
    // The caller may have its revision from the new group. Only one from before the switch is surely the old group's.
    const isOfPart = named !== null && (part.switchedAt === undefined ? former!.has(part.group) : named > part.switchedAt + 1)
    followed.add(part.group)
    if (!position.has(part.group)) position.set(part.group, isOfPart ? revision(Math.max(0, named - 1)) : (part.switchedAt ?? revision(0)))
    if (isWhole) position.delete(group)
    if (isWhole) left$.next()
    return follow(groups, position, part.group, isWhole ? prefix : part.prefix, isOfPart ? named : null)
  }

  const refuseMixed = (parts: ReadonlyArray<WatchedPart>, first: Revision): void => {
    const mixed = parts.find((part) => !prefix.startsWith(part.prefix) && (part.switchedAt === undefined || first > part.switchedAt + 1))
    if (mixed !== undefined) throw new WatchError({ _tag: 'CrossShard', keys: [prefix, mixed.prefix] })
  }

  const message$ = defer(() => groups.watch(group, prefix, named ?? nextRevision(position.get(group)!))).pipe(takeUntil(left$))
  return message$.pipe(
    mergeMap((message) => {
      const { parts = noParts } = message
      if (former === undefined && named !== null) refuseMixed(parts, named)
      former ??= new Set(parts.map((part) => part.group))
      if (message.revision > position.get(group)!) position.set(group, message.revision)
      if (parts.length === 0) return of({ message, position })
      groups.parts.learn(parts)
      const isElsewhere = (part: WatchedPart): boolean => named !== null && part.switchedAt === undefined && former!.has(part.group)
      const entered = parts.filter((part) => !followed.has(part.group) && (isElsewhere(part) || isDue(part, message))).map(enter)
      const isEmitted = position.has(group) || message.events.length > 0
      return concat(isEmitted ? of({ message, position }) : EMPTY, merge(...entered))
    }),
  )
}

const noParts: ReadonlyArray<WatchedPart> = []
