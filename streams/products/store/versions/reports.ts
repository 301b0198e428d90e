import {
  distinctUntilChanged,
  EMPTY,
  filter,
  from,
  map,
  merge,
  mergeMap,
  type Observable,
  pairwise,
  skip,
  switchMap,
  takeWhile,
  timer,
} from 'rxjs'
import type { ReplicaEvent } from '../../../../src/raft/autopilot/events.js'
import { describeStage, type Stage } from '../../../../src/products/store/versions/rollout.js'
import { afterReplay } from '../log/warnings.js'
import { noLongerNeeded } from './formerCode.js'
import type { VersionContext } from './context.js'
import { supports } from '../../../../src/values/formats.js'
import { hasPath, newPathsOf, parsePath } from '../../../../src/values/initialPaths.js'
import { majorStoreChanges } from '../log/majorChanges.js'

/** A deployment takes a while. Only a longer wait is reported. */
const warnAfterMs = 5_000
const repeatMs = 60_000

const levels: Readonly<Record<Stage['_tag'], ReplicaEvent['level']>> = {
  Waiting: 'warn',
  Ready: 'info',
  Trying: 'info',
  Migrating: 'info',
  Failed: 'error',
}

/** Emits each stage of an activation, again each minute while it lasts, and the end. */
export const reportActivation = (context: VersionContext): Observable<ReplicaEvent> => {
  const { raft, store$, caughtUp$, scheduler } = context
  const event = (level: ReplicaEvent['level'], message: string): ReplicaEvent => ({ _tag: 'Notice', level, message })
  const stage$ = majorStoreChanges(store$).pipe(
    distinctUntilChanged(
      (a, b) => a === b,
      ({ rollout }) => rollout.since,
    ),
    switchMap(({ rollout: { stage }, version }) =>
      stage === null
        ? EMPTY
        : caughtUp$.pipe(
            mergeMap(() => timer(stage._tag === 'Waiting' ? warnAfterMs : 0, repeatMs, scheduler)),
            map(() => event(levels[stage._tag], describeStage(store$.value.rollout.stage ?? stage, version))),
          ),
    ),
  )
  const raised$ = store$.pipe(
    distinctUntilChanged(Object.is, ({ version }) => version),
    filter(({ version }) => version > 0),
    skip(1),
  )
  return merge(
    stage$,
    from(idleMigrations(context)).pipe(
      map((name) => event('warn', `${name} has no effect, because \`version\` is ${context.version}: raise that option.`)),
    ),
    leftOut(context).pipe(map((message) => event('warn', message))),
    noLongerNeeded(context).pipe(map((message) => event('info', message))),
    afterReplay(raft, raised$).pipe(map(({ version }) => event('info', `The store has activated version ${version}.`))),
  )
}

/** The options refuse a migration beyond the version, but for version 1: one program may run as both versions. */
const idleMigrations = ({ version, migrations, commandMigrations = {} }: VersionContext): ReadonlyArray<string> =>
  Object.entries({ migrations, commandMigrations }).flatMap(([name, all]) => (version + 1 in all ? `${name}[${version + 1}]` : []))

/** Warns of the first fields that are new in this code's version, if its migration has not made them. */
const leftOut = ({ store$, rootReducer, version }: VersionContext): Observable<string> =>
  store$.pipe(
    takeWhile((replica) => replica.version < version, true),
    pairwise(),
    filter(([before, after]) => supports(before, 'changes') && before.version < version && after.version === version),
    // A snapshot may hide that a command has deleted them.
    filter(([, after]) => after.codeIndex > 0),
    mergeMap(([before, { state, paths }]) =>
      newPathsOf(rootReducer.initial, before.paths)
        .filter((path) => !hasPath(state, path))
        .slice(0, 5)
        .map(
          (path) =>
            `The migration gave no ${parsePath(path).join('.')}, which is new in \`initial\`. ` +
            (paths.has(path) ? 'It stays absent until a command sets it.' : 'It gets its initial value.'),
        ),
    ),
  )
