import type { Observable } from 'rxjs'
import type { KvCommand, Range } from '../../../../src/products/kv/command.js'
import type { Revision } from '../../../../src/products/kv/ids.js'
import { type Key, withPrefix } from '../../../../src/products/service/key.js'
import { type Part, root, rootGroup } from '../../../../src/products/kv/part.js'
import { type KvRefusal, type KvResult, refusalMessage } from '../../../../src/products/kv/result.js'
import { isWithin, rangesOf } from '../../../../src/products/kv/shard.js'
import type { WatchMessage } from '../transport.js'

/*
 * The router says what a range or a watch over several groups means. The client and the HTTP server both use it, and
 * each brings its own way to a single group. It speaks no protocol, and browsers load it too.
 */

/** The groups of a store, as a door reaches each of them. A store without shards has group 0 alone. */
export interface Groups {
  readonly parts: KnownParts
  /** Emits what the store of this group says. Fails, in the door's own way, if it says nothing. */
  read(group: number, query: Range): Observable<KvResult>
  /** The messages of this group from a revision on, without gap or repeat. The first one is a keep-alive. */
  watch(group: number, prefix: Key, first: Revision): Observable<WatchMessage>
}

/** The error of a route that a store has refused. */
export class Refused extends Error {
  constructor(readonly refusal: KvRefusal) {
    super(refusalMessage(refusal))
  }
}

/**
 * The parts that are known to have a group of their own. They stay true, because keys are given away once and for ever.
 * So they are only short cuts: from group 0, each refusal `WrongShard` leads to the next group.
 */
export class KnownParts {
  /** `all` has the longest prefix first. */
  constructor(public all: ReadonlyArray<Part> = []) {}

  /** The group that has all keys of a command, as far as it is known. */
  groupOf(command: KvCommand | Pick<Range, '_tag' | 'range'>): number {
    return this.partOf(command).group
  }

  partOf(command: KvCommand | Pick<Range, '_tag' | 'range'>): Part {
    if (this.all.length === 0) return root
    const [range] = rangesOf(command)
    return (range && this.all.find(({ prefix }) => isWithin(range, withPrefix(prefix)))) ?? root
  }

  learn(parts: ReadonlyArray<Part>): void {
    const known = new Set(this.all.map(({ group }) => group))
    const added = parts.filter(({ group }) => group !== rootGroup && !known.has(group))
    if (added.length > 0) this.all = [...this.all, ...added].sort((a, b) => b.prefix.length - a.prefix.length)
  }

  /** The group to ask after `asked` has given this result; null if the result is final. */
  next(asked: number, command: KvCommand, result: KvResult): number | null {
    if (result._tag !== 'WrongShard') return null
    this.learn([result])
    const group = this.groupOf(command)
    return group === asked ? null : group
  }
}
