import * as t from 'io-ts'
import { Incarnation, LogIndex, NodeId, Term } from '../ids.js'
import { Address } from '../state/address.js'
import { isCopy, type LastRun, lastRunOf, Run } from '../state/runs.js'
import { TermStarts } from '../state/termStarts.js'

/*
 * Not in the paper. Replicas that bootstrap and heal their own cluster exchange their statuses, beside Raft and
 * before it (docs/production.md). No status decides a vote or a commit.
 */

/** The most members that the autopilot admits. */
export const maxMembers = 32

/** A data directory, by the name of its replica. */
export const Directory = t.type({ id: NodeId, incarnation: Incarnation })
export type Directory = t.TypeOf<typeof Directory>

/** The result of a bootstrap: the cluster of a data directory. It can change only while the log is empty. */
export const Founding = t.type({
  /** Servers exchange messages of Raft only if this is the same. */
  clusterId: t.string,
  /** The data directories that bootstrapped it. Empty for a cluster that an operator made. */
  founders: t.readonlyArray(Directory),
})
export type Founding = t.TypeOf<typeof Founding>

/**
 * The chance that a learner is promoted. `Certain` does not depend on any other learner. `Likely` holds if the other
 * learners keep up too.
 */
export const Prospect = t.keyof({ Certain: null, Likely: null, None: null })
export type Prospect = t.TypeOf<typeof Prospect>

const Facts = t.type({
  ...Directory.props,
  /** Tells the process from a copy of its data directory. */
  run: t.union([Run, t.undefined]),
  /** The name of the cluster, as the operator gave it. */
  cluster: t.string,
  /** The names in its `peers`, sorted. */
  peers: t.readonlyArray(NodeId),
  address: Address,
  clientAddress: t.union([Address, t.undefined]),
  founding: t.union([Founding, t.null]),
  /** True if its log has an entry. Until then it counts as empty. */
  hasData: t.boolean,
  /** The addresses of the members that it knows. They are worth asking, and prove nothing. */
  referrals: t.readonlyArray(Address),
  /** The data directories that an operator has removed. */
  expelled: t.readonlyArray(Incarnation),
  /** Only from a leader that hears a majority: the number of further voters that may fail. */
  failureTolerance: t.union([t.number, t.null]),
  /** Its last committed entry, which names its history. */
  committed: t.type({ index: LogIndex, term: Term }),
  /** False if it follows without a vote. */
  mayVote: t.boolean,
  /** True while its reads are prompt. */
  isPrompt: t.boolean,
  /** The number of slices in its state that its code lacks. */
  missingSlices: t.number,
  /** The leader's word to each learner that keeps up. Empty from any other replica. */
  prospects: t.readonlyArray(t.type({ id: NodeId, prospect: Prospect })),
  /** The meaning of its conditions. */
  rank: t.number,
  stores: t.boolean,
  /** The voters that its last probes have not reached. */
  unreached: t.readonlyArray(NodeId),
})

/** Only from a leader: why no command commits. */
const Stall = t.partial({ whyNoCommits: t.string })

/** Only from a leader: where the last terms began, up to `committed`. 0.9.0 leaves them out. */
const History = t.partial({ starts: TermStarts })

/** Only from a founder at which `rxraft found` has run: the `clusterId` of the founding that it has permitted. */
const Permission = t.partial({ permitted: t.string })

/** Nobody reads this number, but release 0.9.0 refuses a status without it. */
const Unread = t.partial({ clusterVersion: t.number })

/** The facts that a replica states about itself, to each replica that it asks or answers. */
export const Status = t.intersection([Facts, Stall, History, Permission, Unread])
export type Status = t.TypeOf<typeof Status>

/** True if Raft does not hear the process that states this: it runs from a copy of a directory, or has ended. */
export const isOfCopy = ({ id, incarnation, run }: Status, lastRuns: ReadonlyArray<LastRun>): boolean => {
  const last = lastRunOf(lastRuns, id, incarnation)
  return run !== undefined && last !== null && isCopy(run, last)
}

/** The sentence for a list of names: `n1, n2 and n3`. */
export const namesText = (names: ReadonlyArray<string>): string =>
  names.length <= 1 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)!}`
