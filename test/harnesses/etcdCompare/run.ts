import { seeded } from '../../../streams/testing.js'
import { comparable, printed } from './comparable.js'
import { Draw } from './draw.js'
import { Target } from './target.js'
import type { Operation } from './operation.js'

/** An operation that the two servers answered differently. */
export interface Difference {
  /** How many operations came before. */
  readonly after: number
  readonly operation: string
  readonly etcd: string
  readonly ours: string
}

export interface Compared {
  readonly operations: number
  /** How often each method was called, and each error came. */
  readonly counts: Readonly<Record<string, number>>
  readonly difference: Difference | null
}

export interface CompareOptions {
  readonly ports: { readonly etcd: number; readonly ours: number }
  readonly seed: number
  readonly operations: number
  /** True for an etcd before version 3.5: it does some things differently. */
  readonly isOld: boolean
  readonly tell: (line: string) => void
}

/** Gives both servers the same operations, one by one, until they answer differently. Both begin empty. */
export const compareAnswers = async ({ ports, seed, operations, isOld, tell }: CompareOptions): Promise<Compared> => {
  const [etcd, ours] = [new Target('etcd', ports.etcd), new Target('the store', ports.ours)]
  const draw = new Draw(seeded(seed), isOld)
  const counts: Record<string, number> = {}
  const count = (name: string): void => void (counts[name] = (counts[name] ?? 0) + 1)
  let revision = 1
  try {
    for (let after = 0; after < operations; after++) {
      const operation = draw.operation(revision)
      const [theirs, own] = await Promise.all([answerOf(etcd, operation, revision), answerOf(ours, operation, revision)])
      const [first, second] = [comparable(theirs), comparable(own)]
      if (first !== second) {
        return { operations: after + 1, counts, difference: { after, operation: printed(operation), ...parted(first, second) } }
      }
      const { header, message } = theirs as { readonly header?: { readonly revision: number }; readonly message?: string }
      revision = header?.revision ?? revision
      count(nameOf(operation))
      if (message !== undefined) count(message)
      if ((after + 1) % 10_000 === 0) tell(`${after + 1} operations, revision ${revision}`)
    }
    return { operations, counts, difference: null }
  } finally {
    etcd.close()
    ours.close()
  }
}

const nameOf = (operation: Operation): string => (operation._tag === 'Call' ? operation.method : operation._tag)

const longest = 2_000

/** Both answers; of long ones, what is around the first difference. */
const parted = (etcd: string, ours: string): { readonly etcd: string; readonly ours: string } => {
  let at = 0
  while (etcd[at] === ours[at]) at++
  const from = Math.max(at - longest / 2, 0)
  return { etcd: etcd.slice(from, from + longest), ours: ours.slice(from, from + longest) }
}

/** If there is no answer, a sentence about that. */
const answerOf = (target: Target, operation: Operation, revision: number): Promise<unknown> =>
  target.execute(operation, revision).catch((error: unknown) => `${target.name} gave no answer: ${String(error)}`)
