import { changesAt, type History } from '../../../../src/products/kv/history.js'
import type { Revision } from '../../../../src/products/kv/ids.js'
import type { KeyRange } from '../../../../src/products/service/key.js'
import { type KeyChange, sizeOfChange } from '../../../../src/products/kv/keyValue.js'

/** The most bytes that a watch reads of one revision, as an estimate of the memory. */
const maxRevisionBytes = 512 << 20
/** Beyond so many, the watches of a store read one at a time. So many watches need no more memory than one. */
const exclusiveFromBytes = 4 << 20

/** For each store, the reader whose turn it is. */
const lockHolders = new WeakMap<object, RevisionReader>()

/** Reads the changes of one revision after another for a watch. A large revision takes many calls. */
export class RevisionReader {
  private pages: Iterator<ReadonlyArray<KeyChange>> | null = null
  private changes: KeyChange[] = []
  private bytes = 0

  constructor(
    private readonly range: KeyRange,
    /** The same object for all watches of a store. */
    private readonly store: object,
  ) {}

  /** The changes of revision `r`. After `Unfinished` or `Waiting`, call it again for the same revision. */
  read(history: History, r: Revision): ReadonlyArray<KeyChange> | 'Unfinished' | 'Waiting' | 'TooLarge' {
    if (this.pages === null) return this.begin(changesAt(history, r, this.range)[Symbol.iterator]())
    if (this.bytes > maxRevisionBytes) return 'TooLarge'
    if (this.bytes > exclusiveFromBytes) {
      if ((lockHolders.get(this.store) ?? this) !== this) return 'Waiting'
      lockHolders.set(this.store, this)
    }
    const page = this.pages.next()
    if (page.done !== true) return this.add(page.value)
    const { changes } = this
    this.reset()
    return changes
  }

  /** Forgets what was read of an unfinished revision. */
  reset(): void {
    if (lockHolders.get(this.store) === this) lockHolders.delete(this.store)
    this.pages = null
    this.changes = []
    this.bytes = 0
  }

  private begin(pages: Iterator<ReadonlyArray<KeyChange>>): ReadonlyArray<KeyChange> | 'Unfinished' {
    const first = pages.next()
    if (first.done === true) return []
    const second = pages.next()
    if (second.done === true) return first.value
    this.pages = pages
    this.add(first.value)
    return this.add(second.value)
  }

  private add(page: ReadonlyArray<KeyChange>): 'Unfinished' {
    for (const change of page) {
      this.changes.push(change)
      this.bytes += sizeOfChange(change)
    }
    return 'Unfinished'
  }
}
