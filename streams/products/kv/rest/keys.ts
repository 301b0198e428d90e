import { either } from 'fp-ts'
import { anonymous, type KvCommand, type Range } from '../../../../src/products/kv/command.js'
import type { Caller } from '../../../../src/products/service/caller.js'
import { LeaseId, revision } from '../../../../src/products/kv/ids.js'
import { type Key, key, type KeyRange, withPrefix } from '../../../../src/products/service/key.js'
import { isAnswer, type KvResult, sizeOfResult } from '../../../../src/products/kv/result.js'
import { type HttpAnswer, json, jsonInPieces, problem } from '../../../base/http/answer.js'
import { refused } from './refused.js'
import { readBody } from '../../../base/http/body.js'
import { callerOf } from './caller.js'
import { badRequest, execute } from './execute.js'
import { type Condition, conditionOf } from './condition.js'
import { consistencyIn } from './consistency.js'
import { appendCommand, deleteCommand, putCommand, readAnswer, writeAnswer } from './keyCommands.js'
import { type BadText, decodePiece, naturalIn, parameters } from '../url.js'
import { bounds, rangeCommand, type RangeOptions, sortables } from '../rangeOptions.js'
import type { Asked, Route } from './route.js'
import { reply } from '../../../base/http/send.js'
import { piecesOfRange } from '../json/items.js'

/* Requests that need the leader: keys, ranges, sessions. */

export const onGet: Route['answer'] = ({ context, req, res, name, query }) => {
  const refuse = (answer: HttpAnswer): void => reply(context, res, answer)
  const key = keyIn(name)
  if (either.isLeft(key)) return refuse(key.left)
  const asked = parameters(query, ['revision', 'consistency'])
  if (either.isLeft(asked)) return refuse(badRequest(asked.left))
  const at = asked.right.revision === undefined ? null : naturalIn(asked.right.revision)
  if (at === null && asked.right.revision !== undefined) return refuse(badRequest('revision is a whole number.'))
  const consistency = consistencyIn(asked.right.consistency)
  if (either.isLeft(consistency)) return refuse(badRequest(consistency.left))
  execute(context, req, res, {
    caller: anonymous,
    command: { _tag: 'Get', key: key.right, revision: at === null ? null : revision(at) },
    consistency: consistency.right,
    render: (result) => readAnswer(result, req.headers),
  })
}

/** What every write of one key says about itself. */
const writeIn = (
  { name, query, req: { headers } }: Asked,
  known: ReadonlyArray<'lease'>,
): either.Either<HttpAnswer, { readonly key: Key; readonly caller: Caller; readonly condition: Condition; readonly lease?: LeaseId }> => {
  const key = keyIn(name)
  if (either.isLeft(key)) return key
  const asked = parameters(query, known)
  if (either.isLeft(asked)) return either.left(badRequest(asked.left))
  const { lease } = asked.right
  if (lease !== undefined && !LeaseId.is(lease)) return either.left(badRequest('lease has 16 hexadecimal digits.'))
  const caller = callerOf(headers)
  if (either.isLeft(caller)) return either.left(badRequest(caller.left))
  const condition = conditionOf(headers)
  if (either.isLeft(condition)) return either.left(badRequest(condition.left))
  return either.right({ key: key.right, caller: caller.right, condition: condition.right, ...(lease !== undefined && { lease }) })
}

export const onDelete: Route['answer'] = (asked) => {
  const { context, req, res } = asked
  const write = writeIn(asked, [])
  if (either.isLeft(write)) return reply(context, res, write.left)
  const { key, caller, condition } = write.right
  execute(context, req, res, { caller, command: deleteCommand(key, condition), render: writeAnswer })
}

const onValue =
  (commandOf: typeof putCommand, known: ReadonlyArray<'lease'>): Route['answer'] =>
  (asked) => {
    const { context, req, res } = asked
    const refuse = (answer: HttpAnswer): void => reply(context, res, answer)
    const write = writeIn(asked, known)
    if (either.isLeft(write)) return refuse(write.left)
    const { key, caller, condition, lease } = write.right
    const { maxBodyBytes: maxBytes, maxBufferedBytes } = context.options
    const run = (body: Buffer): void =>
      execute(context, req, res, { caller, command: commandOf(key, body, condition, lease), render: writeAnswer })
    readBody(req, res, { maxBytes, maxBufferedBytes, buffered: context.buffered }, run, refuse)
  }

export const onPut = onValue(putCommand, ['lease'])
export const onAppend = onValue(appendCommand, [])

const keyIn = (name: string): either.Either<HttpAnswer, Key> =>
  either.mapLeft((why: BadText) => problem(400, 'BadKey', `The key ${why}`))(decodePiece(name))

export const onRange: Route['answer'] = ({ context, req, res, query }) => {
  const refuse = (sentence: BadText): void => reply(context, res, badRequest(sentence))
  const asked = rangeIn(query, context.options.rangeLimit)
  if (either.isLeft(asked)) return refuse(asked.left)
  const consistency = consistencyIn(asked.right.consistency)
  if (either.isLeft(consistency)) return refuse(consistency.left)
  // A HEAD request needs only the status.
  const { select: _, ...plain } = asked.right.command
  const command: KvCommand = req.method === 'HEAD' ? { ...plain, limit: 0, count: false } : asked.right.command
  execute(context, req, res, { caller: anonymous, command, consistency: consistency.right, render: rangeAnswer })
}

const rangeAnswer = (result: KvResult): HttpAnswer => {
  if (!isAnswer(result)) return refused(result)
  if (result._tag !== 'Ranged') throw new TypeError(`A range was answered with ${result._tag}.`)
  return jsonInPieces(sizeOfResult(result), piecesOfRange(result))
}

export const onSession: Route['answer'] = ({ context, req, res }) =>
  execute(context, req, res, { caller: anonymous, command: { _tag: 'Register' }, render: sessionAnswer })

const sessionAnswer = (result: KvResult): HttpAnswer => {
  if (!isAnswer(result)) return refused(result)
  if (result._tag !== 'Registered') throw new TypeError(`A registration was answered with ${result._tag}.`)
  return json(200, { session: result.session, history: result.history })
}

/** The numbers in a query. `limit` is from 1 on: an empty page with `more` would lead a client round in circles. */
const numbers = ['limit', 'revision', ...bounds] as const
const flags = ['descending', 'keysOnly', 'countOnly'] as const

/** In the order in which a refusal lists them. */
const known = ['prefix', 'start', 'limit', 'revision', 'consistency', 'sortBy', 'descending', ...bounds, 'keysOnly', 'countOnly'] as const

/** The read that a query asks for, and the word for its consistency. Without a limit it has `rangeLimit`. */
const rangeIn = (
  query: string,
  rangeLimit: number,
): either.Either<BadText, { readonly command: Range; readonly consistency: string | undefined }> => {
  const asked = parameters(query, known)
  if (either.isLeft(asked)) return asked
  const { prefix = key(''), start, consistency, sortBy: sortText } = asked.right
  const read = <Name extends keyof typeof asked.right, A>(names: ReadonlyArray<Name>, valueIn: (text: string) => A) =>
    names.flatMap((name) => (asked.right[name] === undefined ? [] : [[name, valueIn(asked.right[name])] as const]))

  const found = read(numbers, naturalIn)
  if (found.some(([, n]) => n === null)) return either.left(`${numbers.join(', ')} are whole numbers.`)
  if (found.some(([name, n]) => name === 'limit' && n === 0)) return either.left('limit is a whole number from 1 on.')
  const sortBy = sortables.find((one) => one === sortText)
  if (sortText !== undefined && sortBy === undefined) return either.left(`sortBy is one of ${sortables.join(', ')}.`)
  const switched = read(flags, (text) => (text === 'true' ? true : text === 'false' ? false : null))
  if (switched.some(([, on]) => on === null)) return either.left(`${flags.join(', ')} are true or false.`)

  const options = { limit: rangeLimit, ...Object.fromEntries([...found, ...switched]), ...(sortBy && { sortBy }) } as RangeOptions
  const whole = withPrefix(prefix)
  const range: KeyRange = start === undefined || start < whole.start ? whole : { ...whole, start }
  return either.right({ command: rangeCommand(range, options), consistency })
}
