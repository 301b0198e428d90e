import { either, function as F } from 'fp-ts'
import type { KvAnswer } from '../../src/products/kv/index.js'
import { itemOf } from '../../streams/products/kv/client/items.js'
import { listsIn, piecesOfDone, shape, txnIn } from '../../streams/products/kv/json/txn.js'
import { textIn } from '../../streams/base/text/file.js'
import { execute } from '../client/execute.js'
import { deletedLine, keyLine, valueOf } from '../client/values.js'
import { withClient } from '../client/withClient.js'
import type { Command } from '../command.js'
import { jsonIn } from '../json.js'
import { type Details, done, usage } from '../outcome.js'

/** As many keys as `rxraft get --prefix --json` shows. */
const rangeLimit = 10_000

/** `rxraft txn JSON`, with the JSON of `POST /v1/txn` (docs/kv/http.md). */
export const txn: Command = async ({ args: [argument = ''], settings, io }) => {
  const bytes = await valueOf(argument, io)
  if (either.isLeft(bytes)) return bytes.left
  const name = 'The transaction'
  const command = F.pipe(
    textIn(name, bytes.right),
    either.chainFirst((text) => either.mapLeft((why: string) => `${why} Send ${shape}.`)(jsonIn(name, text))),
    either.chain((text) => listsIn(Buffer.from(text))),
    either.chain((lists) => txnIn(lists, rangeLimit)),
  )
  if (either.isLeft(command)) return usage('Usage', command.left)
  return withClient(settings, async (client) => {
    const answer = await execute(client, command.right, 'TxnDone')
    const branch = answer.succeeded ? 'then: all conditions hold' : 'else: not all conditions hold'
    return done(JSON.parse([...piecesOfDone(answer)].join('')) as Details, `${branch}\n${answer.answers.map(lineOf).join('')}`)
  })
}

/** What the command for this operation prints. */
const lineOf = (answer: KvAnswer): string => {
  switch (answer._tag) {
    case 'Written':
      return `revision ${answer.revision}\n`
    case 'Deleted':
      return deletedLine(answer)
    case 'Got':
      return answer.kv === null ? 'there is no such key\n' : keyLine(itemOf(answer.kv))
    case 'Ranged':
      return answer.kvs.map((kv) => keyLine(itemOf(kv))).join('')
    default:
      throw new TypeError(`An operation of a transaction was answered with ${answer._tag}.`)
  }
}
