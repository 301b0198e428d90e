import { either } from 'fp-ts'
import { parseJson } from '../escapedKeys.js'
import { decodeUtf8 } from '../platform.js'
import { annotate, annotationIn, contentIn, escapeMark, kindIn } from '../raft/annotated.js'
import * as Kind from '../raft/annotatedKinds.js'
import { isBytes } from '../store/values/plain.js'
import { readJson, writeJson } from './annotation.js'
import type { Code } from './code.js'
import { compareSeed, type SeedHistory } from './fields.js'
import { dataOf, firstReplica, readState, type Replica, withNewFields } from './replica.js'

/** The annotation of a snapshot, which stands beside the state. */
interface SnapshotAnnotation extends Pick<Replica, 'origin' | 'pieces' | 'deleted'> {
  readonly seeds: SeedHistory | null
  /** True if the deltas apply to the state as a JSON value, and not to its bytes. */
  readonly isJson: boolean
}

/** Null if only this server's reducer could have computed the state, and its codec has prevented that. */
export const snapshotOf = <S>(code: Code<S>, replica: Replica<S>): Uint8Array | null => {
  const { origin, stored, value, fields, deleted, pieces, isAnnotated } = replica
  if (stored === undefined && either.isLeft(value)) return null
  const data = dataOf(code, replica)
  if (!isAnnotated) return escapeMark(data)
  const annotation: SnapshotAnnotation = {
    origin,
    pieces,
    deleted,
    seeds: fields.history,
    isJson: stored !== undefined && !isBytes(stored),
  }
  return annotate(Kind.Snapshot, data, writeJson(annotation))
}

export const restoreReplica = <S>(code: Code<S>, snapshot: Uint8Array): Replica<S> => {
  const first = firstReplica(code)
  const data = contentIn(snapshot)
  if (kindIn(snapshot) !== Kind.Snapshot) return { ...first, origin: 'Reducer', value: readState(code, data, first.fields) }
  const { origin, pieces, deleted, seeds, isJson } = annotationOf(snapshot)
  if (origin === 'Seed') return { ...first, pieces, isAnnotated: true }
  const fields = compareSeed(code.seed, seeds)
  const stored: unknown = isJson ? parseJson(decodeUtf8(data)) : data
  return {
    origin,
    stored: origin === 'Log' ? stored : undefined,
    value: readState(code, stored, fields),
    fields,
    deleted,
    pieces,
    isAnnotated: true,
  }
}

/** The state in a snapshot, as bytes for readers. */
export const stateIn = <S>(code: Code<S>, snapshot: Uint8Array): Uint8Array => {
  const { origin, seeds = null } = kindIn(snapshot) === Kind.Snapshot ? annotationOf(snapshot) : {}
  return origin === 'Seed' ? code.encode(code.seed) : withNewFields(code, contentIn(snapshot), compareSeed(code.seed, seeds))
}

const annotationOf = (snapshot: Uint8Array): SnapshotAnnotation => readJson(annotationIn(snapshot)) as SnapshotAnnotation
