import { crc32 } from '../../../../src/crc32.js'
import { KnownVersion } from '../../../../src/raft/state/version.js'
import { Serial } from '../../../../src/products/service/ids.js'
import { defaultClientLimits } from '../../../../src/products/service/limits.js'
import type { Refused } from '../../../../src/products/store/dispatch/outbox.js'
import type { PageMessage } from '../../../../src/products/store/page/messages.js'
import { validatePageCommand } from '../../../../src/products/store/reduce/rootReducer.js'
import { findAnswer } from '../../../../src/products/store/log/batches.js'
import { clonePlain, toJson } from '../../../../src/values/json.js'
import { convertCommand, isOutdated } from '../../../../src/products/store/reduce/conversions.js'
import type { RefusalReason } from '../codeMonitor.js'
import type { PagesContext } from './context.js'
import type { User } from './options.js'
import { hashOfBatch, type LoggedReduce, reduceEntry } from '../../../../src/products/store/log/entry.js'
import { type LoggedCommand, normalizeCommand } from '../../../../src/products/store/format/command.js'
import { outdatedProblem } from '../../../../src/products/store/format/problems.js'

type Batch = Extract<Extract<PageMessage, { readonly _tag: 'Propose' }>['entry'], { readonly _tag: 'Reduce' }>

export type BatchVerdict =
  { readonly _tag: 'Entry'; readonly entry: LoggedReduce } | (Refused & { readonly reason: RefusalReason }) | { readonly _tag: 'Unfit' }

/**
 * Validates and authorizes the commands of a page. The accepted batch has the outputs of their schemas, and the
 * authenticated user. `Unfit`: the page has violated the protocol.
 */
export const validateBatch = ({ session, serial, commands }: Batch, user: User | null, context: PagesContext): BatchVerdict => {
  const { store } = context
  if (!Serial.is(serial) || commands.length > defaultClientLimits.maxUnanswered) return { _tag: 'Unfit' }
  const { rootReducer, replica$, maxCommandBytes } = store
  const replica = replica$.value
  // The retry of a batch that was reduced only fetches its answer, whatever the user may do by now.
  const isRetry = findAnswer(replica, { session, serial }) !== undefined
  const accepted: LoggedCommand[] = []
  let bytes = envelopeBytes
  for (const [at, command] of commands.entries()) {
    const refuse = (reason: RefusalReason, message: string) => ({ _tag: 'Refused', at, message, reason }) as const
    const { version } = command
    if (!isRetry && version === undefined && replica.version > 1) return refuse('otherVersion', versionIsNeeded)
    if (version !== undefined && !KnownVersion.is(version)) return refuse('otherVersion', 'A version is a whole number from 1.')
    if (!isRetry && isOutdated(store, version, replica)) return refuse('otherVersion', outdatedProblem)
    if (version !== undefined && version > replica.version) return refuse('otherVersion', `Version ${version} is not active yet.`)
    const logged = validatePageCommand(rootReducer, command, replica.version)
    if (logged._tag === 'Left') return refuse(whyInvalid(rootReducer.reducerOf(command.type), replica.version), logged.left)
    const next = normalizeCommand({ ...logged.right, user: user?.id, version })
    const objection = isRetry ? null : objectionTo(next, user, context)
    if (objection !== null) return refuse(...objection)
    bytes += Buffer.byteLength(toJson(next)) + 1
    if (bytes > maxCommandBytes)
      return { ...refuse('tooLarge', `${command.type}: with it, the batch is longer than maxCommandBytes`), isFull: at > 0 }
    accepted.push(next)
  }
  const hasSchema = commands.some(({ type }) => rootReducer.reducerOf(type)!.schema !== undefined)
  // A retry is the same batch whatever its versions: a page of 0.8.0 may have added them to its stored commands.
  const hasVersions = accepted.some(({ version }) => version !== undefined)
  const bare = (): LoggedReduce => reduceEntry({ session, serial, commands: accepted.map(({ version: _, ...command }) => command) })
  let hash: number | undefined
  if (hasSchema) hash = hashOf(commands, user)
  else if (hasVersions) hash = hashOfBatch(bare())
  return { _tag: 'Entry', entry: reduceEntry({ session, serial, commands: accepted, ...(hash !== undefined && { hash }) }) }
}

const versionIsNeeded =
  'This page names no version, and the store has been migrated. Load the page again. Its code must pass `version` to `connectStore`.'

const whyInvalid = (reducer: { readonly since: number } | undefined, version: number): RefusalReason => {
  if (reducer === undefined) return 'unknownReducer'
  return reducer.since > version ? 'otherVersion' : 'invalidPayload'
}

/** Why a user may not dispatch a command, or null. A page can claim any version, so the converted command counts. */
const objectionTo = (given: LoggedCommand, user: User | null, { store, access }: PagesContext): readonly [RefusalReason, string] | null => {
  const replica = store.replica$.value
  const isOlder = (given.version ?? replica.version) < replica.version
  const command = isOlder ? convertCommand(store, clonePlain(given), replica) : given
  if ([given, command ?? given].some(({ type }) => store.rootReducer.reducerOf(type)?.internal === true))
    return ['internal', `${given.type}: its reducer is internal, so only a server may dispatch it`]
  if (command === null) return ['otherVersion', outdatedProblem]
  const { user: _, ...judged } = command
  const message = access.whyNot(judged, user)
  return message === null ? null : ['denied', message]
}

/** True if the log has reduced this very batch under its name. After a rollback, two pages may have one session. */
export const isLogged = (batch: Batch, user: User | null, context: PagesContext): boolean => {
  const hash = findAnswer(context.store.replica$.value, batch)?.hash
  // A page of 0.8.0 may have given a version to the commands in its offline storage.
  const bare = batch.commands.map(({ version: _, ...command }) => command)
  // The first try may have come before the format in which a hash covers the user.
  if ([batch.commands, bare].some((commands) => hash === hashOf(commands, user) || hash === hashOf(commands, null))) return true
  // This server may lack a reducer of the one that took the first try.
  const asGiven = bare.map(({ type, payload }) => normalizeCommand({ type, payload, user: user?.id }))
  if (hash === hashOfBatch(reduceEntry({ session: batch.session, serial: batch.serial, commands: asGiven }))) return true
  const proposal = validateBatch(batch, user, context)
  return proposal._tag === 'Entry' && hash === hashOfBatch(proposal.entry)
}

/** Names a batch as it was before its schemas ran. */
const hashOf = (commands: Batch['commands'], user: User | null): number =>
  crc32(Buffer.from(toJson(user === null ? commands : [user.id, commands])))

/** The most bytes that an entry has beside its commands, with its stamp. */
const envelopeBytes = 128
