import * as shape from '../format/shape.js'
import type { RememberedAnswer } from '../../service/sessions.js'
import type { TimeSliced } from '../../../timeSlices.js'
import { Reply } from '../format/command.js'
import { expiredProblem, isBuiltInProblem } from '../format/problems.js'
import { fromJson, toJson } from '../../../values/json.js'

/*
 * A receipt is what stays of a session that has ended: the serial, the hash and the outcomes of its last batch. The log
 * applies nothing more under that session, so a page that returns after weeks learns for sure how its batch has ended.
 *
 * Receipts are written once and seldom read, so they are lines of text: a session, a space, and JSON.
 */

/** Blocks of lines, the oldest first. */
type Ring = ReadonlyArray<string>

/** Replies and problems have a ring of their own, so that long ones displace no serials. */
export interface Receipts {
  readonly batches: Ring
  readonly outcomes: Ring
}

export const noReceipts: Receipts = { batches: [], outcomes: [] }

/** The characters of one ring: some 200,000 batches. Beyond them, the oldest block goes. */
export const maxRingLength = 8 << 20
const blockLength = 32 << 10

/** Longer outcomes are not kept. */
const maxLineLength = 1 << 20

/** The serial, the hash, the index, and the number of commands. That is null if the other ring has their outcomes. */
const AppliedBatch = shape.tuple([shape.number, shape.number, shape.number, shape.nullable(shape.number)])

const Outcomes = shape.intersection([
  shape.type({ problems: shape.readonlyArray(shape.nullable(shape.string)) }),
  shape.partial({ replies: shape.readonlyArray(shape.nullable(Reply)) }),
])
type Outcomes = shape.TypeOf<typeof Outcomes>

/** The last batch of a session that sends none ahead, such as a page's. No batch with a higher serial is applied. */
export interface LastBatch {
  /** Its first serial. -1 if the session has had no batch. */
  readonly serial: number
  /** Undefined if the answer is not kept. */
  readonly answer?: RememberedAnswer<{ readonly _tag: 'Reduced'; readonly index: number } & Outcomes>
}

export const addReceipt = ({ batches, outcomes }: Receipts, session: number, { serial, answer }: LastBatch): Receipts => {
  if (answer === undefined) return { batches: append(batches, session, serial), outcomes }
  const { index, problems, replies } = answer.result
  const isPlain = replies === undefined && problems.every((problem) => problem === null)
  return {
    batches: append(batches, session, [serial, answer.hash, index, isPlain ? problems.length : null]),
    outcomes: isPlain ? outcomes : append(outcomes, session, { problems, ...(replies && { replies }) }),
  }
}

/** Undefined if the session has no receipt. */
export const findReceipt = (receipts: Receipts, session: number): LastBatch | undefined => {
  const batch = find(receipts.batches, session)
  if (typeof batch === 'number') return { serial: batch }
  if (!AppliedBatch.is(batch)) return undefined
  const [serial, hash, index, count] = batch
  const outcomes = count === null ? find(receipts.outcomes, session) : { problems: Array.from({ length: count }, () => null) }
  return Outcomes.is(outcomes) ? { serial, answer: { hash, result: { _tag: 'Reduced', index, ...outcomes } } } : { serial }
}

/** The same outcomes without the values and messages of reducers. They still tell which commands were applied. */
export const expireOutcomes = ({ problems, replies }: Outcomes): Outcomes => ({
  problems: problems.map((problem) => (problem === null || isBuiltInProblem(problem) ? problem : expiredProblem)),
  ...(replies && { replies: replies.map((reply) => reply && { isDeclined: reply.isDeclined, isExpired: true }) }),
})

/** Expires the outcomes of the batches before this index, and of the batches that have left their ring. */
export function* expireReceipts({ batches, outcomes }: Receipts, before: number): TimeSliced<Receipts> {
  const recent = new Set<number>()
  for (const block of batches) {
    for (const { session, value } of parseLines(block)) {
      if (!AppliedBatch.is(value)) continue
      const [, , index, count] = value
      if (count === null && index >= before) recent.add(session)
    }
    yield
  }
  const expireLine = ({ session, value }: Line): string =>
    lineOf(session, Outcomes.is(value) && !recent.has(session) ? expireOutcomes(value) : value)
  const blocks: string[] = []
  for (const block of outcomes) {
    blocks.push(parseLines(block).map(expireLine).join(''))
    yield
  }
  return { batches, outcomes: blocks }
}

interface Line {
  readonly session: number
  readonly value: unknown
}

const lineOf = (session: number, value: unknown): string => `\n${session} ${toJson(value)}`

const parseLines = (block: string): ReadonlyArray<Line> =>
  block
    .split('\n')
    .slice(1)
    .map((line) => ({ session: Number.parseInt(line, 10), value: fromJson(line.slice(line.indexOf(' ') + 1)) }))

const append = (ring: Ring, session: number, value: unknown): Ring => {
  const line = lineOf(session, value)
  if (line.length > maxLineLength) return ring
  const last = ring.at(-1)
  // `+` would keep each line as an object of its own.
  const blocks = last === undefined || last.length >= blockLength ? [...ring, line] : [...ring.slice(0, -1), [last, line].join('')]
  let length = 0
  return blocks.slice(blocks.findLastIndex((block) => (length += block.length) > maxRingLength) + 1)
}

const find = (ring: Ring, session: number): unknown => {
  const head = `\n${session} `
  const block = ring.findLast((lines) => lines.includes(head))
  return block && fromJson(block.slice(block.indexOf(head) + head.length).split('\n', 1)[0]!)
}
