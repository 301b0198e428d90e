import { freeze } from 'immer'
import * as t from 'io-ts'
import { defer, map, type Observable, of, type SchedulerLike } from 'rxjs'
import * as either from '../../src/either.js'
import { serial, sessionId } from '../../src/kv/ids.js'
import { sealClients } from '../../src/kv/sessions.js'
import { logIndex } from '../../src/raft/ids.js'
import { Hash, replicaName, Reply, Voters } from '../../src/store/entry.js'
import { Jobs, noJobs } from '../../src/store/jobs.js'
import { partsOf, valueOf } from './text.js'
import { inTimeSlices } from '../raft/stateMachine/inTimeSlices.js'
import type { Snapshot } from '../raft/stateMachine/stateMachine.js'
import { utf8 } from '../raft/wire/codec.js'
import { type BatchAnswer, CannotApply, checkVersion, emptyClients, type Replica, replaced, type Rules } from './replica.js'

const Answer = t.intersection([
  t.type({ serial: t.number, hash: t.number, index: t.number, problems: t.readonlyArray(t.union([t.string, t.null])) }),
  t.partial({ replies: t.readonlyArray(t.union([Reply, t.null])), replyBytes: t.number }),
])
const Session = t.type({ id: t.number, usedAt: t.number, firstUnanswered: t.number, answers: t.array(Answer) })
const Standing = t.keyof({ Sound: null, Differing: null, Outvoted: null })
const CheckedReplica = t.type({ ...replicaName, hasReported: t.boolean, hash: Hash, standing: Standing })
const HashCheck = t.type({ index: t.number, voters: Voters, replicas: t.readonlyArray(CheckedReplica) })

/** A snapshot as JSON. Older releases ignore the fields that they do not know. */
const StoreSnapshot = t.type({
  format: t.literal(1),
  appliedIndex: t.number,
  version: t.number,
  /** Undefined for format 1. */
  logFormat: t.union([t.number, t.undefined]),
  /** The longest unused first. */
  sessions: t.array(Session),
  /** Undefined in a snapshot of an older release. */
  pagesKey: t.union([t.string, t.null, t.undefined]),
  /** Undefined before the first job. */
  jobs: t.union([Jobs, t.undefined]),
  hashCheck: t.union([HashCheck, t.null, t.undefined]),
  /** True if the state has not changed since that check. */
  isChecked: t.union([t.boolean, t.undefined]),
  state: t.UnknownRecord,
})

/** The replica as a snapshot, some of it a turn. It is an immutable value, so commands may be reduced meanwhile. */
export const snapshotOf = (replica: Replica, scheduler: SchedulerLike): Observable<Snapshot> =>
  inTimeSlices(scheduler, () => writing(replica)).pipe(map((text) => ({ index: logIndex(replica.appliedIndex), data: utf8.encode(text) })))

function* writing(replica: Replica): Generator<void, string> {
  const { appliedIndex, version, logFormat, state, clients, pagesKey, jobs, hashCheck, checkedState } = replica
  const sessions = [...clients.sessions.inOrderOfUse().entries].map(
    ([id, { usedAt, value: firstUnanswered }]): t.TypeOf<typeof Session> => {
      const answers: t.TypeOf<typeof Answer>[] = []
      const low = { session: id, serial: firstUnanswered }
      clients.answers.forRange(low, { session: id, serial: serial(Infinity) }, false, (call, { hash, result: { _tag, ...result } }) => {
        answers.push({ serial: call.serial, hash, ...result })
        return undefined
      })
      return { id, usedAt, firstUnanswered, answers }
    },
  )
  const check = hashCheck && { hashCheck, isChecked: checkedState === state }
  const whole = {
    format: 1,
    appliedIndex,
    version,
    ...(logFormat > 1 && { logFormat }),
    sessions,
    pagesKey,
    ...(jobs !== noJobs && { jobs }),
    ...check,
    state,
  } satisfies Partial<t.TypeOf<typeof StoreSnapshot>>
  return (yield* partsOf(whole, 4)).join('')
}

/** The replica in a snapshot. Fails with a `StateMachineError` if this server cannot begin with it. */
export const replicaOf = ({ index, data }: Snapshot, rules: Rules): Observable<Replica> =>
  defer(() => {
    const decoded = StoreSnapshot.decode(parsed(utf8.decode(data)))
    if (either.isLeft(decoded) || decoded.right.appliedIndex > index)
      throw new CannotApply(`The snapshot of index ${index} holds no store: take it from another server.`)
    const { appliedIndex, version, logFormat = 1, sessions, pagesKey = null, jobs = noJobs, hashCheck = null, isChecked } = decoded.right
    checkVersion(rules, version)
    const state = freeze(decoded.right.state, true)
    const clients = emptyClients()
    for (const { id, usedAt, firstUnanswered, answers } of sessions) {
      const session = sessionId(id)
      let bytes = 0
      for (const { serial: at, hash, ...answer } of answers) {
        const result: BatchAnswer = freeze({ _tag: 'Reduced', ...answer }, true)
        clients.answers.set({ session, serial: serial(at) }, { hash, result }, undefined)
        bytes += clients.sizeOf(result)
      }
      clients.sessions.set(session, { usedAt, bytes, value: serial(firstUnanswered) })
    }
    sealClients(clients)
    const checkedState = isChecked === true ? state : null
    return of({
      appliedIndex,
      version,
      logFormat,
      state,
      clients,
      pagesKey,
      jobs,
      hashCheck,
      checkedState,
      changes: [replaced(appliedIndex, null, state)],
    })
  })

const parsed = (text: string): unknown => {
  try {
    return valueOf(text)
  } catch {
    return null
  }
}
