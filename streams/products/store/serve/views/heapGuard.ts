import { ResultTooLarge } from '../../../../../src/products/store/query/limits.js'
import { withRowWatcher } from '../../../../../src/products/store/table/rowText.js'
import { isOldSpaceFull } from '../../../../base/heapLimit.js'

/** The heap is checked each time that a function has read rows with this many characters. */
const checkedLength = 1 << 18

/** Runs a function of a query, which may read any number of rows. It ends if those that it holds fill the heap. */
export const guardHeap = <T>(run: () => T, isFull = isOldSpaceFull): T => {
  let unchecked = 0
  const onRow = (length: number): void => {
    unchecked += length
    if (unchecked < checkedLength) return
    unchecked = 0
    if (isFull())
      throw new ResultTooLarge("the rows that it holds fill the server's heap (--max-old-space-size). Give its search a lower `limit`.")
  }
  return withRowWatcher(onRow, run)
}
