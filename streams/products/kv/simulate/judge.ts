import type { KvCommand, Txn } from '../../../../src/products/kv/command.js'
import type { Key } from '../../../../src/products/service/key.js'
import type { KeyValue } from '../../../../src/products/kv/keyValue.js'
import type { KvAnswer } from '../../../../src/products/kv/result.js'
import { HeardOf } from '../../../testing/checkers/heardOf.js'
import { keysIn, textOf, tokenIn, type ServiceOperation } from './operation.js'
import type { Truth } from './truth.js'

/**
 * I14 and I15, with revisions as witness: a client hears what the log says about the store at that revision, and the
 * revision is not older than one that any client had heard of before the call.
 */
export class Judge {
  readonly name = 'what a client of the service is told is in the log, and not older than what any client knew'
  readonly heard = new HeardOf()

  constructor(private readonly truth: Truth) {}

  /** Says what is wrong with an answer that comes now, or null. */
  see(operation: ServiceOperation, answer: KvAnswer, call: number, now: number): string | null {
    const { revision } = answer
    const what = `${operation.command._tag} of ${operation.key}, called at ${call} ms, answered with ${answer._tag} at revision ${revision}`
    if (revision > this.truth.revision) return `${what}: the log makes only ${this.truth.revision}`
    const before = this.heard.before(call)
    if (changesAnything(answer) ? revision <= before : revision < before)
      return `${what}: a client had heard of revision ${before} before the call`
    this.heard.record(now, revision)
    const wrong = this.compare(operation, answer)
    return wrong === null ? null : `${what}: ${wrong}`
  }

  private compare({ key, token, command }: ServiceOperation, answer: KvAnswer): string | null {
    const { revision } = answer
    if (!(answersTo[command._tag] ?? []).includes(answer._tag)) return 'that is not an answer to this command'
    switch (answer._tag) {
      case 'TxnDone':
        return command._tag === 'Txn' ? this.compareParts(command, answer) : 'it was not a transaction'
      case 'Got':
      case 'Conflict':
        return this.compareKey(key, answer.kv, revision)
      case 'Ranged': {
        // A key that is left out must not be there.
        const asked = [...(command._tag === 'Range' ? keysIn(command.range) : []), ...answer.kvs.map((kv) => kv.key)]
        const wrong = asked.map((one) => this.compareKey(one, answer.kvs.find((kv) => kv.key === one) ?? null, revision))
        return wrong.find((what) => what !== null) ?? null
      }
      case 'Deleted':
        return this.compareKey(key, null, revision)
      case 'Written':
        return this.compareWritten(key, token, revision)
      default:
        return null
    }
  }

  private compareWritten(key: Key, token: string | null, revision: number): string | null {
    const written = this.truth.versionAt(key, revision)
    const isThere = written?.modRevision === revision && tokenIn(written.value) === token
    return isThere ? null : `the log writes ${textOf(written)} to ${key} there, and not ${token}`
  }

  /** All parts of a transaction belong to one revision. */
  private compareParts({ success, failure }: Txn, { succeeded, answers, revision }: TxnDone): string | null {
    const wrong = (succeeded ? success : failure).map((part, i) => {
      const answer = answers[i]
      if (part._tag === 'Put') return this.compareWritten(part.key, tokenIn(part.value), revision)
      if (part._tag === 'Delete') return this.compareKey(part.range.start, null, revision)
      return part._tag === 'Get' && answer?._tag === 'Got' ? this.compareKey(part.key, answer.kv, revision) : `part ${i} has no answer`
    })
    return wrong.find((what) => what !== null) ?? null
  }

  private compareKey(key: Key, reported: KeyValue | null, revision: number): string | null {
    const right = this.truth.versionAt(key, revision)
    const isSame =
      reported?.modRevision === right?.modRevision && reported?.version === right?.version && textOf(reported) === textOf(right)
    return isSame ? null : `it says that ${key} is ${textOf(reported)}, and the log says ${textOf(right)}`
  }
}

const answersTo: Partial<Readonly<Record<KvCommand['_tag'], ReadonlyArray<KvAnswer['_tag']>>>> = {
  Get: ['Got'],
  Range: ['Ranged'],
  Put: ['Written'],
  Append: ['Written'],
  CompareAndSet: ['Written', 'Conflict'],
  Delete: ['Deleted'],
  Txn: ['TxnDone'],
}

type TxnDone = Extract<KvAnswer, { readonly _tag: 'TxnDone' }>

/** The transactions of our clients write something if they succeed. */
const changesAnything = (answer: KvAnswer): boolean =>
  answer._tag === 'Written' || (answer._tag === 'TxnDone' && answer.succeeded) || (answer._tag === 'Deleted' && answer.deleted > 0)
