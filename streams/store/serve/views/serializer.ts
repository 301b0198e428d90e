import { defer, finalize, type Observable } from 'rxjs'
import { shared, type TimeSliced } from '../../../../src/service/timeSlices.js'
import { isQueryKey } from '../../../../src/store/query/results.js'
import { partAt, type State, tablesOfSlice, withPartAt } from '../../../../src/store/values/state.js'
import { sharedChangesBetween } from '../../../../src/store/table/changes.js'
import { inside, isTable } from '../../../../src/store/values/tableInternals.js'
import { diff } from '../../../../src/store/values/diff.js'
import { escaped, joined, partsOf } from '../../../../src/store/values/json.js'
import { sliceText, type SliceText } from '../feed.js'

interface Writing {
  readonly name: string
  readonly before: unknown
  readonly work: () => TimeSliced<unknown>
}

/** Stands for `before` where a part is written whole. */
const whole = Symbol('whole')

/** So many levels below a part lie the rows of a result, and the items of a slice. */
const depthOf = (name: string): number => (isQueryKey(name) ? 4 : 3)

/** Writes the parts of pages' states, in time slices. Pages that need the same text at the same time share it. */
export class Texts {
  /** By the later value. */
  private readonly writings = new Map<unknown, Writing[]>()
  private writers = 0

  /** The texts are kept while such work runs, and the state stays. */
  sharing<T>(work$: Observable<T>): Observable<T> {
    return defer(() => {
      this.writers++
      return work$.pipe(finalize(() => --this.writers === 0 && this.forget()))
    })
  }

  forget(): void {
    this.writings.clear()
  }

  /** The JSON of a state, in pieces. */
  *state(state: State): TimeSliced<ReadonlyArray<string>> {
    let pieces = ['{']
    for (const [name, part] of Object.entries(state)) {
      const texts = yield* this.once(name, whole, part, () => partsOf(part, depthOf(name)))
      pieces = [...pieces, `${pieces.length > 1 ? ',' : ''}${JSON.stringify(escaped(name))}:`, ...texts]
    }
    return [...joined([...pieces, '}'])]
  }

  /** The patches from one state to another. */
  *change(before: State, after: State): TimeSliced<ReadonlyArray<SliceText>> {
    const slices: SliceText[] = []
    for (const name of Object.keys({ ...before, ...after }))
      if (before[name] !== after[name])
        slices.push(yield* this.once(name, before[name], after[name], () => patching(name, before, after[name])))
    return slices.filter(({ count }) => count > 0)
  }

  private once<T>(name: string, before: unknown, after: unknown, write: () => TimeSliced<T>): TimeSliced<T> {
    const known = this.writings.get(after) ?? []
    let writing = known.find((one) => one.name === name && one.before === before)
    if (writing === undefined) known.push((writing = { name, before, work: shared(write()) }))
    this.writings.set(after, known)
    return writing.work() as TimeSliced<T>
  }
}

function* patching(name: string, state: State, after: unknown): TimeSliced<SliceText> {
  // A table with too many changes for one turn is replaced.
  const before = tablesOfSlice(name, after).reduce((rest, { path, table }) => {
    const former = partAt(rest, path)
    const isNear = !isTable(former) || sharedChangesBetween(former[inside].contents, table[inside].contents) !== null
    return isNear ? rest : withPartAt(rest, path, null)
  }, state)
  const patches = diff(before[name], after, [name])
  const pieces = yield* partsOf(patches, patches.length > 1 ? 1 : depthOf(name) + 2)
  return sliceText(name, patches, pieces.join(''))
}
