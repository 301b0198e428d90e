import type { SchedulerLike } from 'rxjs'

/** Returns the value that was made for this key in this turn, or else calls `make`. */
export type Once<Key, Value extends object | string> = (key: Key, make: () => Value) => Value

/**
 * Makes something once a turn, however many ask for it. All watches read a new revision in the same turn, so a thousand
 * of them need only one text of each change. Nothing stays in memory after the turn.
 */
export const oncePerTurn = <Key, Value extends object | string>(scheduler: SchedulerLike): Once<Key, Value> => {
  const made = new Map<Key, Value>()
  return (key, make) => {
    const known = made.get(key)
    if (known !== undefined) return known
    if (made.size === 0) scheduler.schedule(() => made.clear())
    const value = make()
    made.set(key, value)
    return value
  }
}
