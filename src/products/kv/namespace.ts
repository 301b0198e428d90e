import type { KvCommand, TxnOp } from './command.js'
import type { Compare } from './compare.js'
import { type Key, key, type KeyRange, withPrefix } from '../service/key.js'
import type { KeyValue } from './keyValue.js'
import type { KvAnswer } from './result.js'

/*
 * A namespace is all keys with a prefix. Inside it, keys do without the prefix. `Under` puts it before them, and
 * `without` takes it away.
 */

/** An empty key stays empty, so that the store refuses it. */
const keyUnder = (prefix: Key, k: Key): Key => (k === '' ? k : key(prefix + k))

const rangeUnder = (prefix: Key, { start, end }: KeyRange): KeyRange => ({
  start: key(prefix + start),
  end: end === null ? withPrefix(prefix).end : key(prefix + end),
})

const opUnder = (prefix: Key, op: TxnOp): TxnOp => commandUnder(prefix, op) as TxnOp

/** The command that does the same to the keys of a namespace. */
export const commandUnder = (prefix: Key, command: KvCommand): KvCommand => {
  switch (command._tag) {
    case 'Get':
    case 'Put':
    case 'Append':
    case 'CompareAndSet':
      return { ...command, key: keyUnder(prefix, command.key) }
    case 'Range':
    case 'Delete':
      return { ...command, range: rangeUnder(prefix, command.range) }
    case 'Txn': {
      const { compares, success, failure } = command
      return {
        _tag: 'Txn',
        compares: compares.map((compare): Compare => ({ ...compare, range: rangeUnder(prefix, compare.range) })),
        success: success.map((op) => opUnder(prefix, op)),
        failure: failure.map((op) => opUnder(prefix, op)),
      }
    }
    default:
      return command
  }
}

export const keyWithout = (prefix: Key, k: Key): Key => key(k.slice(prefix.length))

export const kvWithout = (prefix: Key, kv: KeyValue): KeyValue => ({ ...kv, key: keyWithout(prefix, kv.key) })

const kvOrNull = (prefix: Key, kv: KeyValue | null): KeyValue | null => kv && kvWithout(prefix, kv)

/** The answer as the namespace sees it. A lease shows only the keys that are inside. */
export const answerWithout = (prefix: Key, answer: KvAnswer): KvAnswer => {
  switch (answer._tag) {
    case 'Got':
    case 'Conflict':
      return { ...answer, kv: kvOrNull(prefix, answer.kv) }
    case 'Written':
      return { ...answer, prevKv: kvOrNull(prefix, answer.prevKv) }
    case 'Ranged':
      return { ...answer, kvs: answer.kvs.map((kv) => kvWithout(prefix, kv)) }
    case 'Deleted':
      return { ...answer, prevKvs: answer.prevKvs.map((kv) => kvWithout(prefix, kv)) }
    case 'TxnDone':
      return { ...answer, answers: answer.answers.map((one) => answerWithout(prefix, one)) }
    case 'LeaseShown':
      return { ...answer, keys: answer.keys.filter((k) => k.startsWith(prefix)).map((k) => keyWithout(prefix, k)) }
    default:
      return answer
  }
}
