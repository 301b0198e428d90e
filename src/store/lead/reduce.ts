import { encodeUtf8 } from '../../platform.js'
import { changesTooLarge, lacksReducer, outdated } from '../format/problems.js'
import { isDecided } from '../log/batches.js'
import { type End, linesOfEnd } from '../changes/body.js'
import { editOf } from '../changes/edits.js'
import { bytesOfEntry, entriesOfChanges, requestIn } from '../log/entry.js'
import type { LoggedCommand } from '../format/command.js'
import { endsItsLeader, isGuilty, needsEachNoted, type NoteEntry, noteOf, notesOf } from '../log/attempts.js'
import type { Ending, ReplicaState } from '../log/replica.js'
import { type Converting, inVersion } from '../reduce/conversions.js'
import { type Reducing, sliceOf } from '../reduce/rootReducer.js'
import type { State } from '../values/state.js'
import { trusting } from '../values/measure.js'
import { joined } from '../values/json.js'
import type { Link, Request, Tip } from './inflight.js'
import { noPatches } from '../changes/patches.js'

/** What a leader needs to make entries of batches. */
export interface Leader extends Converting {
  readonly id: string
  readonly term: number
  /** `reducing.reduce`, or a function that watches it. */
  readonly reduce: Reducing['reduce']
  /** True for the type of a command that has blocked this server. */
  readonly isSlow: (type: string) => boolean
  readonly replica: () => ReplicaState
  /** The wall clock, in whole milliseconds. */
  readonly now: () => number
  /** Gives each number once. */
  readonly nextNumber: () => number
  readonly maxCommandBytes: number
  readonly windowBytes: number
}

/** Work that yields after each command. Where it yields a note, it goes on when that is applied. */
export type Noting<T> = Generator<NoteEntry | undefined, T>

/** Reduces batches one after another, until their entries fill the window. */
export function* reducingRun(leader: Leader, requests: ReadonlyArray<Request>, tip: Tip): Noting<ReadonlyArray<Link>> {
  const { term, replica } = leader
  const batches = requests.filter((request) => needsNote(leader, request)).map(({ batch: { session, serial } }) => ({ session, serial }))
  yield* notesOf(term, batches, leader.maxCommandBytes)
  const links: Link[] = []
  let bytes = 0
  for (const request of requests) {
    const base = links.at(-1)?.tip ?? tip
    const isSuspect = needsEachNoted(noteOf(replica().notes, request.batch), term)
    const link = isDecided(replica(), request.batch) ? retryOf(leader, request, base) : yield* reducingBatch(leader, request, base)
    links.push(link)
    bytes += link.entries[0]!.length
    // The entry of a suspect goes before the next note. Else it would be blamed for what the next batch does.
    if (isSuspect || link.entries.length > 1 || bytes >= leader.windowBytes) break
  }
  return links
}

const needsNote = ({ replica, term, isSlow }: Leader, { batch }: Request): boolean => {
  const note = noteOf(replica().notes, batch)
  const mayBlock = batch.isRetry === true || note !== undefined || batch.commands.some(({ type }) => isSlow(type))
  return mayBlock && !needsEachNoted(note, term) && !isDecided(replica(), batch)
}

const idOf = ({ term, nextNumber }: Leader): string => `${term}.${nextNumber()}`

const retryOf = (leader: Leader, request: Request, tip: Tip): Link => {
  const { session, serial, hash } = request.batch
  return { request, id: idOf(leader), entries: [bytesOfEntry({ _tag: 'Retry', session, serial, hash })], made: null, tip }
}

/** The changes of a batch may be so large, or twice the limit of the state. */
export const leastMaxChanges = 256 << 20

function* reducingBatch(leader: Leader, request: Request, base: Tip): Noting<Link> {
  const { batch, text } = request
  const { session, serial } = batch
  const { term, replica } = leader
  const id = idOf(leader)
  const now = leader.now()
  const isEachNoted = needsEachNoted(noteOf(replica().notes, batch), term)
  const endings: Ending[] = []
  const lines = [`${text}\n`]
  let tip = base
  let room = Math.max(leastMaxChanges, 2 * (base.maxStateBytes ?? 0))
  for (const [at, given] of requestIn(text)!.commands.entries()) {
    if (isEachNoted) yield { _tag: 'Note', term, batches: [{ session, serial }], at }
    yield* trusting(tip.state[sliceOf(given.type)])
    const mustSkip = isEachNoted && isGuilty(noteOf(replica().notes, batch), at)
    const ran = mustSkip ? failed(endsItsLeader) : ranOn(leader, tip, given, now, room)
    const { converted = batch.commands[at]!, problem, reply, growth, edit } = ran.end
    endings.push({ command: converted, problem, reply, growth, isEdit: edit !== null, patches: ran.patches })
    for (const line of ran.lines) {
      lines.push(line)
      room -= line.length
    }
    if (ran.state !== null) tip = { ...tip, stateId: id, state: ran.state, stateBytes: tip.stateBytes + growth }
    yield
  }
  const body: Uint8Array[] = []
  for (const piece of joined(lines)) {
    body.push(encodeUtf8(piece))
    if (body.length > 1) yield
  }
  const entries = entriesOfChanges({ id, base: base.stateId }, body, leader.maxCommandBytes)
  return { request, id, entries, made: { batch, endings, state: tip.state }, tip }
}

/** One run of a reducer. */
interface Ran extends Pick<Ending, 'patches'> {
  readonly end: End
  readonly lines: ReadonlyArray<string>
  /** Null if it has changed nothing. */
  readonly state: State | null
}

const failed = (problem: string, converted?: LoggedCommand): Ran => {
  const end: End = { converted, problem, growth: 0, edit: null }
  return { end, lines: [...linesOfEnd(end)], patches: noPatches, state: null }
}

/** Never throws, whatever the reducer does. `room` is the length that the lines of its end may have. */
const ranOn = (leader: Leader, tip: Tip, given: LoggedCommand, now: number, room: number): Ran => {
  const command = inVersion(leader, given, tip)
  if (command === null) return failed(outdated)
  const converted = command === given ? undefined : command
  const name = sliceOf(command.type)
  const isInForce = (leader.reducing.reducerOf(command.type)?.since ?? Infinity) <= tip.version && Object.hasOwn(tip.state, name)
  if (!isInForce) return failed(lacksReducer(leader.id, command.type), converted)
  const reduced = leader.reduce(tip.state, command, tip.version, tip, now)
  try {
    const [edit, patches] = editOf(tip.state, reduced, name)
    const end: End = { converted, problem: reduced.problem, reply: reduced.reply, growth: edit === null ? 0 : reduced.growth!, edit }
    const lines = [...linesOfEnd(end)]
    const fits = edit === null || lines.reduce((length, line) => length + line.length, 0) <= room
    if (!fits) return failed(changesTooLarge, converted)
    return { end, lines, patches, state: edit === null ? null : reduced.state }
  } catch {
    return failed(changesTooLarge, converted) // A value is too long for a string.
  }
}
