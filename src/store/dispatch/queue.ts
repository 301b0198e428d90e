/** An immutable queue to which an item is added in constant time. */
export interface Queue<T> {
  readonly size: number
  readonly front: ReadonlyArray<T>
  /** The items after `front`, newest first. */
  readonly back: ListNode<T> | null
}

interface ListNode<T> {
  readonly item: T
  readonly before: ListNode<T> | null
}

export const queueOf = <T>(front: ReadonlyArray<T>): Queue<T> => ({ size: front.length, front, back: null })

export const enqueue = <T>({ size, front, back }: Queue<T>, item: T): Queue<T> => ({ size: size + 1, front, back: { item, before: back } })

/** The items in order, without the first `skipped`. Those cost no time. */
export const itemsOf = <T>({ size, front, back }: Queue<T>, skipped = 0): ReadonlyArray<T> => {
  const newest: T[] = []
  for (let node = back; node !== null && newest.length < size - skipped; node = node.before) newest.push(node.item)
  return front.slice(skipped).concat(newest.reverse())
}
