/** An immutable queue. It is cut into short chunks, so that a change copies one chunk, however many items wait. */
export interface Queue<T> {
  readonly size: number
  /** None is empty. */
  readonly chunks: ReadonlyArray<ReadonlyArray<T>>
}

const chunkLength = 256

export const queueOf = <T>(items: ReadonlyArray<T>): Queue<T> => {
  const chunks: T[][] = []
  for (let at = 0; at < items.length; at += chunkLength) chunks.push(items.slice(at, at + chunkLength))
  return { size: items.length, chunks }
}

export const enqueue = <T>({ size, chunks }: Queue<T>, item: T): Queue<T> => {
  const last = chunks.at(-1)
  const isFull = last === undefined || last.length >= chunkLength
  return { size: size + 1, chunks: isFull ? [...chunks, [item]] : chunks.with(-1, [...last, item]) }
}

/** The queue after its first `count` items. */
export const skipping = <T>({ size, chunks }: Queue<T>, count: number): Queue<T> => {
  let left = count
  const at = chunks.findIndex(({ length }) => (left -= length) < 0)
  return at === -1 ? queueOf([]) : { size: size - count, chunks: [chunks[at]!.slice(left), ...chunks.slice(at + 1)] }
}

/** The first `count` items in order, by default all. */
export const itemsOf = <T>({ chunks }: Queue<T>, count = Infinity): ReadonlyArray<T> => {
  const items: T[] = []
  for (const chunk of chunks) {
    if (items.length >= count) break
    items.push(...chunk)
  }
  return items.length > count ? items.slice(0, count) : items
}

/** An item that can be found in a queue, which must be in the order of these places. No two have the same. */
export interface Placed {
  readonly place: number
}

/** Adds items at their places. The items after the last of them cost no time. */
export const including = <T extends Placed>({ size, chunks }: Queue<T>, items: ReadonlyArray<T>): Queue<T> => {
  const end = chunkAt(chunks, Math.max(...items.map(({ place }) => place))) + 1
  const merged = items.concat(...chunks.slice(0, end)).sort((a, b) => a.place - b.place)
  return { size: size + items.length, chunks: [...queueOf(merged).chunks, ...chunks.slice(end)] }
}

/** Returns the same queue if it lacks the item. */
export const without = <T extends Placed>(queue: Queue<T>, item: T): Queue<T> => {
  const at = chunkAt(queue.chunks, item.place)
  const position = queue.chunks[at]?.indexOf(item) ?? -1
  if (position === -1) return queue
  const chunk = queue.chunks[at]!.toSpliced(position, 1)
  return { size: queue.size - 1, chunks: chunk.length === 0 ? queue.chunks.toSpliced(at, 1) : queue.chunks.with(at, chunk) }
}

/** The index of the last chunk that begins at this place or before it. -1 if there is none. */
const chunkAt = (chunks: Queue<Placed>['chunks'], place: number): number => {
  let low = 0
  let high = chunks.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (chunks[middle]![0]!.place <= place) low = middle + 1
    else high = middle
  }
  return low - 1
}
