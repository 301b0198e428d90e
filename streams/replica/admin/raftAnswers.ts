import { filter, firstValueFrom, map, merge, type Observable, type SchedulerLike, switchMap, takeUntil, timer } from 'rxjs'
import { slackOfCall } from '../../../src/raft/lag.js'
import { nameAt } from '../../../src/raft/autopilot/byName.js'
import { type WaitOptions, whenAborted } from '../../base/abort.js'
import { iterate } from '../../base/rx/iterable.js'
import { present } from '../../base/rx/present.js'
import { jsonOfMembers, plainStage } from '../../server/members/plainStage.js'
import type { LiveScan } from '../../scan/live.js'
import type { Raft } from '../../server/contract/raftServer.js'
import type { ScanMembers } from '../../server/scanRaft.js'
import { transferSentence } from '../../sinks/leadershipTransfer.js'
import { isInFlight, membershipFailure } from '../../sinks/membershipProgress.js'
import type { ReplicaHealth } from '../health.js'
import type { AdminHandler, Answers, Caller } from './answers.js'
import { namesText } from '../../../src/raft/autopilot/status.js'
import { versionsOfAll } from '../../../src/raft/rules/versions.js'
import { membersOf, stateMachineVersionOf } from '../../../src/raft/state/configuration.js'
import { type LeaderDraft, leads, type Server } from '../../../src/raft/state/server.js'
import { done, elsewhere, type Ending, refused, type Status, unknown } from './protocol.js'
import { follow } from './follow.js'
import { keepLastErrors } from './lastErrors.js'
import { scanLines, thrownInScan } from './lines.js'
import { scanNotation } from './notations.js'
import { showState, type StateAt } from './showState.js'

/** A replica, as the command line needs it. */
export interface Administered {
  readonly raft: Pick<Raft, 'id' | 'state$' | 'stopped$' | 'changeMembership' | 'transferLeadership'> & Partial<Scanned>
  readonly readIndex: () => Observable<{ readonly _tag: string }>
  readonly health: () => ReplicaHealth
  /** True if that member has said that it cannot lead. */
  readonly isUnable: (id: string) => boolean
  readonly refusedCopies: () => ReadonlyArray<string>
  readonly metrics: () => Promise<string>
  readonly backup: (options: WaitOptions) => AsyncIterable<Uint8Array>
  readonly countBackup: () => void
  readonly options: Status['options']
  readonly scheduler: SchedulerLike
}

/** The fields of a status in which a store differs from other replicas. */
export type StatusOfKind = Pick<Status, 'version' | 'activation' | 'formerCode' | 'store'>

const statusOfRaft = (replica: Administered): StatusOfKind => ({ ...commandsVersionOf(serverOf(replica)), formerCode: null, store: null })

/** The requests that every replica answers. */
export const raftAnswers = (replica: Administered, statusOfKind = statusOfRaft): Answers => ({
  Status: () => {
    const { currentTerm: term, commitIndex, lastApplied } = serverOf(replica)
    const progress = { term, commitIndex, lastApplied, options: replica.options }
    const kind = { ...statusOfKind(replica), isScan: replica.raft.live !== undefined }
    const others = { addresses: addressesOf(replica), copies: replica.refusedCopies() }
    return done({ id: replica.raft.id, ...replica.health(), ...progress, ...others, ...kind } satisfies Status)
  },
  Metrics: async (_, { write }) => {
    await write(await replica.metrics())
    return done()
  },
  Members: async () => (await behind(replica)) ?? done({ leader: replica.health().leader, ...listOf(replica) }),
  ChangeMembers: changingMembers(replica),
  Transfer: transferring(replica),
  Backup: backingUp(replica),
  BackupSaved: () => {
    replica.countBackup()
    return done()
  },
  ...scanAnswers(replica),
})

type Scanned = Pick<ScanMembers<unknown, never, never>, 'value$' | 'whyUnreadable'> & { readonly live: LiveScan }

/** Only a `scanMachine` has a state and outcomes that its server knows. That state has no versions. */
const scanAnswers = (replica: Administered): Answers => {
  const { raft, scheduler } = replica
  const { value$, whyUnreadable, live } = raft
  if (value$ === undefined || live === undefined) return {}
  const unreadable = (): Ending | null => {
    const reason = whyUnreadable?.() ?? null
    return reason === null ? null : elsewhere('Unavailable', reason)
  }
  const unfit = async (): Promise<Ending | null> => (await behind(replica)) ?? unreadable()
  const lastErrors = keepLastErrors(thrownInScan(live), raft.stopped$, scheduler)
  const stateAt = (): StateAt => ({ state: present(value$), appliedIndex: serverOf(replica).lastApplied, version: 0 })
  return {
    State: async (request, { write }) =>
      (request.isStale ? unreadable() : await unfit()) ?? showState(stateAt(), request, write, scanNotation),
    Follow: async (request, caller) =>
      (await unfit()) ?? follow({ ...scanLines(live, request), lastErrors: lastErrors(request), unfit, scheduler }, caller),
  }
}

const readMs = 2_000
/** While event loops lag, a read has the time of this many further calls, as it has for the replica's readiness. */
const callsOfRead = 2

/**
 * Null as soon as the replica has all that was acknowledged before. Else the ending that sends the caller to another
 * replica, since this one may be cut off.
 */
export const behind = async ({ raft, readIndex, health, scheduler }: Administered): Promise<Ending | null> => {
  const slack = () => timer(callsOfRead * slackOfCall(present(raft.state$) ?? {}), scheduler)
  const late$ = timer(readMs, scheduler).pipe(
    switchMap(slack),
    map(() => null),
  )
  const read = await firstValueFrom(merge(readIndex(), late$))
  return read?._tag === 'Read' ? null : elsewhere('NoLeader', health().reason ?? `${raft.id} gets no answer from a leader.`)
}

const serverOf = ({ raft }: Administered) => present(raft.state$)!

/** The members, without the addresses that only stand for names, since the command line would call them. */
const listOf = (replica: Administered) => {
  const { joint, members } = jsonOfMembers(serverOf(replica).log.configuration)
  return { joint, members: members.map((one) => (one.peerAddress && nameAt(one.peerAddress) ? { ...one, peerAddress: undefined } : one)) }
}

const addressesOf = (replica: Administered): Status['addresses'] =>
  listOf(replica).members.flatMap(({ id, peerAddress: address }) => (address === undefined ? [] : [{ id, address }]))

/** Null at the leader. */
const notLeading = (replica: Administered): Ending | null => {
  const { role, leader, reason } = replica.health()
  if (role === 'Leader') return null
  if (leader === null) return elsewhere('NoLeader', reason ?? `${replica.raft.id} knows no leader.`)
  const address = addressesOf(replica).find(({ id }) => id === leader)?.address
  const remedy = address === undefined ? ' Add its `listen` to --replicas.' : ''
  return elsewhere('NoLeader', `Only the leader does this, which is ${leader}.${remedy}`, address)
}

const failed = (reason: string, message: string): Ending => {
  if (reason === 'Indeterminate') return unknown(message)
  return ['NotLeader', 'TermNotCommitted', 'Stopped'].includes(reason) ? elsewhere('NoLeader', message) : refused(reason, message)
}

const transferring =
  (replica: Administered): AdminHandler<'Transfer'> =>
  async ({ to }, { log }) => {
    const other = notLeading(replica)
    if (other !== null) return other
    if (to !== null && replica.isUnable(to))
      return refused(
        'CannotLead',
        `${to} cannot lead now, and would hand back. \`rxraft status\` says why. Name another voter, or leave out --to.`,
      )
    const transfer = replica.raft.transferLeadership(to ?? undefined)
    log('asks for a transfer of the leadership')
    const end = await firstValueFrom(transfer.progress$.pipe(filter((event) => event._tag !== 'Started')))
    return end._tag === 'Transferred' ? done({ leader: end.leader, term: end.term }) : failed(end._tag, transferSentence(end))
  }

/** Each stage is a line of output. If the caller leaves, the change goes on. */
const changingMembers =
  (replica: Administered): AdminHandler<'ChangeMembers'> =>
  async ({ change }, { signal, write, log }) => {
    const other = notLeading(replica)
    if (other !== null) return other
    const stage$ = replica.raft.changeMembership(change).progress$.pipe(takeUntil(whenAborted(signal)))
    log('asks for a change of the members')
    for await (const stage of iterate(stage$)) {
      const { _tag, ...details } = plainStage(stage)
      const report = { stage: _tag, ...details }
      if (stage._tag === 'Committed') return done(report)
      if (!isInFlight(stage)) return failed(_tag, membershipFailure(stage))
      await write(`${JSON.stringify(report)}\n`)
    }
    return unknown('The change goes on.')
  }

/** A backup passes through the memory, so a replica makes one at a time. */
const backingUp = (replica: Administered): AdminHandler<'Backup'> => {
  let isRunning = false
  const send = async ({ signal, write, log }: Caller): Promise<Ending> => {
    log('takes a backup')
    for await (const piece of replica.backup({ signal })) await write(piece)
    return done()
  }
  return async (_, caller) => {
    if (isRunning) return elsewhere('BackupRunning', `${replica.raft.id} makes another backup: wait for its end.`)
    isRunning = true
    try {
      return (await behind(replica)) ?? (await send(caller))
    } finally {
      isRunning = false
    }
  }
}

/** The `stateMachineVersion` in force at `openRaft`. Only the leader knows who holds the next one back. */
const commandsVersionOf = (server: Server): Pick<Status, 'version' | 'activation'> => {
  const { configuration } = server.log
  const version = stateMachineVersionOf(server.log.configurationAt(server.commitIndex))
  return { version: membersOf(configuration).length === 0 ? null : version, activation: leads(server) ? waitOf(server, version) : null }
}

const waitOf = (leader: LeaderDraft, inForce: number): Status['activation'] => {
  const versions = versionsOfAll(leader).map(({ stateMachineVersion = 1 }) => stateMachineVersion)
  const newest = Math.max(...versions)
  const members = membersOf(leader.log.configuration).flatMap(({ id }, i) => (versions[i]! < newest ? id : []))
  if (newest <= inForce || members.length === 0) return null
  const message = `stateMachineVersion ${newest} waits for ${namesText(members)}: start the new code there. Version ${inForce} stays in force, so you can still roll back.`
  return { _tag: 'Waiting', members, message }
}
