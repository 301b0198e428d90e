/** The value of an object after a write; null after a delete. No object gets the same value twice. */
export interface Change {
  readonly name: string
  readonly value: string | null
}

/** A write without an acknowledgement may have taken effect. It is the last write of its object. */
export interface Write extends Change {
  readonly isAcknowledged: boolean
}

export interface WatchEvent extends Change {
  readonly revision: number
}

/** What the clients of Kubernetes did and saw. */
export interface History {
  readonly writes: ReadonlyArray<Write>
  readonly events: ReadonlyArray<WatchEvent>
  /** The objects that exist at the end. */
  readonly stored: ReadonlyArray<Change>
}

const textOf = ({ name, value }: Change): string => `${name}=${value}`

/** Gives the last value of an object after these changes. */
const valueAfter = (changes: ReadonlyArray<Change>): ((name: string) => string | null) => {
  const values = new Map(changes.map(({ name, value }) => [name, value]))
  return (name) => values.get(name) ?? null
}

/** A sentence for each lost write, and for each event that is missing, surplus or out of order. */
export function* violationsOf({ writes, events, stored }: History): Iterable<string> {
  const acknowledged = writes.filter(({ isAcknowledged }) => isAcknowledged)

  const unseen = new Set(writes.map(textOf))
  for (const [i, event] of events.entries()) {
    if (!unseen.delete(textOf(event))) yield `the watch had ${textOf(event)} more often than it was written`
    if (event.revision <= (events[i - 1]?.revision ?? 0)) yield `the watch had ${textOf(event)} out of order`
  }
  for (const write of acknowledged) if (unseen.has(textOf(write))) yield `the watch missed ${textOf(write)}`

  const [kept, promised, tried, watched] = [valueAfter(stored), valueAfter(acknowledged), valueAfter(writes), valueAfter(events)]
  for (const name of new Set([...writes, ...stored].map((change) => change.name))) {
    const value = kept(name)
    if (value !== promised(name) && value !== tried(name)) yield `${name} is ${value}, but ${promised(name)} was acknowledged`
    else if (value !== watched(name)) yield `${name} is ${value}, but the watch ended with ${watched(name)}`
  }
}
