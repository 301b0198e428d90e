import { leads } from '../../../../src/raft/state/server.js'
import { supports } from '../../../../src/values/formats.js'
import { isBuiltInProblem } from '../../../../src/products/store/format/problems.js'
import { poisonProblem } from '../../../../src/products/store/log/attempts.js'
import { declinedProblem, type RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { present } from '../../../base/rx/present.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import type { StoreInternals } from '../internals.js'
import { unknownReducer } from '../../../replica/admin/dashboard.js'
import type { Kind, MeterContext, Meters } from './meters.js'
import { describeThrown } from './thrown.js'
import { unlessThrown } from '../../../../src/thrown.js'

type Outcome = 'applied' | 'declined' | 'threw' | 'failed'

export const reducerKind: Kind<Outcome> = {
  noun: 'reducer',
  label: 'type',
  outcomes: ['applied', 'declined', 'threw', 'failed'],
  counter: ['store_commands_total', 'Committed commands that this replica has reduced as the leader, by type and outcome.'],
  histogram: ['store_reducer_seconds', 'Time of a reducer at this replica, also for a command that was not committed.'],
  advice: 'Find its rows with an index, and spread a large change over several commands (docs/tables.md).',
  maxNames: Infinity, // The slices of a store are fixed.
}

const outcomeOf = (problem: string | null): Outcome => {
  if (problem === null) return 'applied'
  if (problem === declinedProblem) return 'declined'
  return problem === poisonProblem || isBuiltInProblem(problem) ? 'failed' : 'threw'
}

/** Times each reducer, and logs one that throws. It waits for no commit, because a slow reducer may end the term. */
export const watchReducers =
  (meters: Meters<Outcome>, { now }: MeterContext, reduce: RootReducer['reduce']): RootReducer['reduce'] =>
  (state, command, version, rules, time, adaptContext) => {
    const meter = meters.of(command.type)
    const begunAt = now()
    const reduced = reduce(state, command, version, rules, time, adaptContext)
    meter.times.add(meter.endCall(begunAt))
    // In a former format, each restart reduces old commands again.
    if (outcomeOf(reduced.problem) === 'threw' && supports(rules ?? {}, 'changes'))
      meter.log('threw', failureOf(command.type, reduced.error))
    return reduced
  }

const failureOf = (type: string, error: unknown) => (): string => {
  const own = unlessThrown(() => (error instanceof Error && 'cause' in error ? { thrown: error.cause } : undefined))
  const what = own ? `has thrown ${describeThrown(own.thrown)}` : 'has failed, because its payload or its result is invalid'
  return `${what}. The command has changed nothing. \`rxraft follow ${type}\` shows the messages of further failures.`
}

/** A replica applies its entries of a term long before it has led in this many later terms. */
const maxTerms = 64

/**
 * Counts each applied command whose entry has a term in which this process has led. A term has one leader, and a
 * restarted replica never leads in a former term (§5.2). So no follower, replay or retry counts a command again.
 */
export const countCommands = (
  meters: Meters<Outcome>,
  raft: Pick<Raft, 'role$' | 'state$'>,
  { replica$, rootReducer }: Pick<StoreInternals, 'replica$' | 'rootReducer'>,
): void => {
  for (const [name, { reducers }] of rootReducer.slices) for (const key of Object.keys(reducers)) meters.of(`${name}/${key}`)
  let ownTerms: ReadonlyArray<number | null> = []
  let countedIndex = 0
  raft.role$.subscribe(() => {
    const server = present(raft.state$)
    if (server !== null && leads(server)) ownTerms = [server.currentTerm, ...ownTerms].slice(0, maxTerms)
  })
  replica$.subscribe(({ changes, appliedIndex }) => {
    for (const { index, term, command, problem } of changes) {
      if (command === null || index <= countedIndex || !ownTerms.includes(term)) continue
      const meter = meters.byName.get(command.type) ?? meters.of(unknownReducer)
      meter.count(outcomeOf(problem))
      if (problem === poisonProblem) meter.log('poison', () => `was skipped for a command. ${poisonProblem}`)
    }
    countedIndex = appliedIndex
  })
}
