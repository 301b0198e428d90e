import { concatMap, defer, EMPTY, expand, forkJoin, map, type Observable, type ObservableInput, of, type SchedulerLike, take } from 'rxjs'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import type { LineReader } from '../../../../src/values/rows/lineReader.js'
import { freeBytes } from '../../../base/freeBytes.js'
import { inTimeSlices } from '../../../stateMachine/inTimeSlices.js'
import { byTime } from '../../../stateMachine/timeSlices.js'

/** Bytes on a disk. They are read once, in order, and the reader owns the buffer of each piece. */
export interface StoredBytes {
  readonly size: number
  readonly read: (offset: number, length: number) => ObservableInput<Uint8Array>
}

const pieceBytes = 1 << 20

/**
 * Runs a parser in time slices, and reads the next piece while the parser works on the previous one. Emits the result.
 *
 *   read     -r-r--r------
 *   parser   ---pppppppp--
 *   result   -----------(x|)
 */
export const readInPieces = <T>(
  { size, read }: StoredBytes,
  parse: (reader: LineReader) => TimeSliced<T>,
  scheduler: SchedulerLike,
): Observable<T> =>
  defer(() => {
    let offset = 0
    let nextBytes = pieceBytes
    let isWaiting = false
    let buffer = new Uint8Array(0)
    const reader: LineReader = {
      data: buffer,
      *refill() {
        if (offset >= size) return false
        isWaiting = true
        yield
        return true
      },
    }
    const append = (piece: Uint8Array): void => {
      const { data } = reader
      const length = data.length + piece.length
      if (buffer.length < length) buffer = new Uint8Array(length)
      buffer.set(data)
      buffer.set(piece, data.length)
      reader.data = buffer.subarray(0, length)
      offset += piece.length
      // The pieces of a long line grow, so that its start is not copied again and again.
      nextBytes = Math.max(pieceBytes, data.length)
      isWaiting = false
      freeBytes(piece)
    }
    const work = parse(reader)
    function* untilWaiting(): TimeSliced<ReadonlyArray<T>> {
      while (!isWaiting) {
        const step = work.next()
        if (step.done === true) return [step.value]
        yield
      }
      return []
    }
    const parsed$ = inTimeSlices(scheduler, () => byTime(scheduler, untilWaiting()))
    const piece$ = defer(() => (offset < size ? read(offset, Math.min(size - offset, nextBytes)) : of(new Uint8Array(0))))
    const round$ = forkJoin([piece$.pipe(take(1)), parsed$]).pipe(
      map(([piece, results]) => {
        if (results.length === 0) append(piece)
        return results
      }),
    )
    return round$.pipe(
      expand((results) => (results.length === 0 ? round$ : EMPTY)),
      concatMap((results) => results),
    )
  })
