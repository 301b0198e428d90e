import { either } from 'fp-ts'
import * as t from 'io-ts'
import { Incarnation, NodeId } from '../../../src/raft/ids.js'
import { Run } from '../../../src/raft/state/runs.js'
import { isOfOlderRelease, runsOlderRelease } from '../../../src/raft/state/version.js'
import { explain } from '../../../src/options/explain.js'
import { differingConstant, quoted, type SharedConstants } from '../constants.js'
import { frameOf, frameType } from './frame.js'
import type { TcpSettings } from './options.js'
import type { HandshakeRejection } from './refusal.js'
import { isReplicaIn } from '../../storage/replica.js'

/*
 * The handshake. A server is admitted by what both ends say about themselves, never by the Raft configuration or the
 * address map (thesis §4.1: servers process RPCs without consulting it). Both ends check the greeting, in the same
 * order, and send its code before they hang up. They send no values: a stranger must not learn what to say next time.
 */

/** The oldest and the newest protocol version that a server speaks. */
export interface VersionRange {
  readonly min: number
  readonly max: number
}

/**
 * The protocol versions of this build. Raise `max` if older servers could misunderstand newer ones. Keep `min` while
 * this build can still talk like the older ones.
 */
export const protocolVersions: VersionRange = { min: 5, max: 5 }

/** The version that two servers use with each other: the newest that both know; null if there is none. */
export const commonVersion = (a: VersionRange, b: VersionRange): number | null => {
  const newest = Math.min(a.max, b.max)
  return newest >= Math.max(a.min, b.min) ? newest : null
}

/** The longest frame from a server whose greeting has not been accepted. */
export const maxGreetingBytes = 4_096

const Greeting = t.readonly(
  t.type({
    /** The newest protocol version of the server. Every version has this field. */
    rxraft: t.number,
    /** The oldest version. Servers before version 3 leave it out, and speak only `rxraft`. */
    oldest: t.number,
    clusterId: t.string,
    from: NodeId,
    incarnation: Incarnation,
    to: t.string,
    constants: t.record(t.string, t.union([t.number, t.string, t.boolean])),
    /**
     * In a welcome: false if the configuration names another data directory for the caller. The answer does not say
     * which one. Left out if nothing is wrong.
     */
    named: t.union([t.boolean, t.undefined]),
    /** The run of the server. Left out where its storage does not report it. */
    run: t.union([Run, t.undefined]),
    /**
     * The number of the first run that this process had, if that is not `run`. The server of group 0 may leave a
     * machine and come back, while the other groups go on.
     */
    since: t.union([t.number, t.undefined]),
    /** The incarnation of the replica of group 0, if that is not the first one in the data directory. */
    replica: t.union([Incarnation, t.undefined]),
    /** False if the machine has no server of group 0. Then `constants` are only those of the connection. */
    first: t.union([t.boolean, t.undefined]),
  }),
  'Greeting',
)
export type Greeting = t.TypeOf<typeof Greeting>

/** A server by its name and its data directory. Two data directories may call under one name. */
export type Caller = Pick<Greeting, 'from' | 'incarnation'>

const Versions = t.intersection([t.type({ rxraft: t.number }), t.partial({ oldest: t.number })], 'Greeting')

/** The versions that a greeting offers. */
export const versionsOf = ({ rxraft, oldest = rxraft }: t.TypeOf<typeof Versions>): VersionRange => ({ min: oldest, max: rxraft })

/**
 * The facts that a greeting states about its server. `first` has the constants of the server of group 0, and is null if
 * there is none.
 */
export type GreetingSettings = Pick<TcpSettings, 'clusterId' | 'id' | 'incarnation' | 'constants' | 'maxFrameBytes'> & {
  readonly first?: SharedConstants | null
}

/** The greeting of this server to `to`. */
export const greetingTo = (
  to: NodeId,
  { clusterId, id, incarnation, constants, maxFrameBytes, first }: GreetingSettings,
  { named, run, since, replica }: Partial<Pick<Greeting, 'named' | 'run' | 'since' | 'replica'>> = {},
): Greeting => ({
  rxraft: protocolVersions.max,
  oldest: protocolVersions.min,
  clusterId,
  from: id,
  incarnation,
  to,
  constants: { ...constants, ...first, maxFrameBytes },
  named,
  run,
  since: since === run?.number ? undefined : since,
  replica: replica !== undefined && replica !== incarnation && isReplicaIn(incarnation, replica) ? replica : undefined,
  first: first === null ? false : undefined,
})

/** The server of group 0 at the other end of a connection. */
export interface FirstServer {
  readonly incarnation: Incarnation
  readonly run: Run | null
}

/** Null if the machine that greets has none. */
export const firstServerOf = ({ first, replica, incarnation, run }: Greeting): FirstServer | null =>
  first === false ? null : { incarnation: replica ?? incarnation, run: run ?? null }

/** Numbers the process that greets. A later process has a higher number. Null if the greeting has no run. */
export const processOf = ({ run, since = run?.number }: Greeting): Pick<Run, 'number'> | null =>
  since === undefined ? null : { number: since }

export const helloFrame = (greeting: Greeting): Uint8Array => frameOf(frameType.hello, Buffer.from(JSON.stringify(greeting)))
export const welcomeFrame = (greeting: Greeting): Uint8Array => frameOf(frameType.welcome, Buffer.from(JSON.stringify(greeting)))

const parsed = (payload: Uint8Array): either.Either<string, unknown> =>
  either.tryCatch(
    () => JSON.parse(Buffer.from(payload.buffer, payload.byteOffset, payload.length).toString()) as unknown,
    () => 'it is not JSON',
  )

/** The greeting in a hello or a welcome. Left with the rejection if this version cannot understand it. */
export const readGreeting = (payload: Uint8Array, { id }: GreetingSettings): either.Either<HandshakeRejection, Greeting> =>
  either.chain((json: unknown): either.Either<HandshakeRejection, Greeting> => {
    if (Versions.is(json) && commonVersion(protocolVersions, versionsOf(json)) === null)
      return either.left({ code: 'version', reason: describeVersions(id, versionsOf(json)) })
    return either.mapLeft((errors: t.Errors) => notUnderstood(explain(errors)))(Greeting.decode(json))
  })(either.mapLeft(notUnderstood)(parsed(payload)))

const describeVersions = (id: NodeId, theirs: VersionRange): string =>
  `${id} speaks ${printRange(protocolVersions)} of the protocol and was greeted in ${printRange(theirs)}: ` +
  (theirs.max < protocolVersions.min ? `the other server ${runsOlderRelease}.` : 'run versions of rxraft that understand each other.')

const printRange = ({ min, max }: VersionRange): string => (min === max ? `version ${max}` : `versions ${min} to ${max}`)

const notUnderstood = (why: string): HandshakeRejection => ({ code: 'frame', reason: `the greeting is not understood: ${why}` })

/**
 * The server `peer` has no address, and no leader has recorded its data directory. So its messages could never be
 * trusted.
 */
export const unreachableStranger = (id: NodeId, peer: NodeId): HandshakeRejection => ({
  code: 'name',
  reason: `${id} has no address of ${peer}, whose data directory no leader has named yet: add ${peer} to the peers of ${id}.`,
})

/**
 * Why `greeting` is refused; null if it is accepted. Data directories are checked in dataDirectories.ts, because a
 * greeting alone does not prove them.
 */
export const checkGreeting = (greeting: Greeting, settings: GreetingSettings): HandshakeRejection | null => {
  const { id, clusterId } = settings
  const { from } = greeting
  if (greeting.clusterId !== clusterId) {
    return {
      code: 'cluster',
      reason: `${id} belongs to cluster ${quoted(clusterId)} and ${from} to cluster ${quoted(greeting.clusterId)}: correct the address that leads from one to the other.`,
    }
  }
  if (isOfOlderRelease(greeting.run)) return { code: 'version', reason: `${from} ${runsOlderRelease}.` }
  if (greeting.to !== id) {
    return {
      code: 'name',
      reason: `this is ${id}, but ${from} meant to reach ${quoted(greeting.to)}: correct the address that ${from} has for it.`,
    }
  }
  if (from === id)
    return { code: 'name', reason: `there are two servers called ${id}: stop one of them, or give it another id and data directory.` }
  const ours = greetingTo(from, greeting.first === false ? { ...settings, first: null } : settings)
  const different = differingConstant(id, ours.constants, from, ours.first === false ? shared(ours, greeting) : greeting.constants)
  return different === null ? null : { code: 'constants', reason: different }
}

/** Without a server of group 0 at one end, only the constants of the connection are compared. */
const shared = (ours: Greeting, theirs: Greeting): SharedConstants =>
  Object.fromEntries(Object.entries(theirs.constants).filter(([name]) => Object.hasOwn(ours.constants, name)))
