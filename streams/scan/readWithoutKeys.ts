import { mergeMap, type Observable, of } from 'rxjs'
import { headerBytes } from '../../src/raft/annotated.js'
import { annotationStartOf, withoutKeys } from '../../src/scan/snapshot.js'
import type { ReadPart } from '../server/options/stateLocation.js'

/** The JSON of a snapshot is longer only if it holds the pieces of an entry. */
const usualJsonBytes = 4_096

/** Reads a snapshot up to the lines of its idempotency keys, which no reader sees. They may be most of it. */
export const readWithoutKeys: ReadPart = (readStart, size) => {
  const read = (annotationStart: number, jsonBytes: number): Observable<Uint8Array> =>
    readStart(Math.min(size, annotationStart + jsonBytes)).pipe(
      mergeMap((start) => {
        const snapshot = start.length === size ? start : withoutKeys(start, annotationStart)
        return snapshot === null ? read(annotationStart, 4 * jsonBytes) : of(snapshot)
      }),
    )
  return readStart(Math.min(size, headerBytes)).pipe(mergeMap((header) => read(annotationStartOf(header, size), usualJsonBytes)))
}
