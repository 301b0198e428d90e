/**
 * Calls `visit` with every different way to lose `count` of these messages. It gets the kept ones and the lost ones.
 */
export const eachLoss = (
  messages: ReadonlyArray<number>,
  count: number,
  visit: (kept: ReadonlyArray<number>, lost: ReadonlyArray<number>) => void,
): void => {
  const ordered = [...messages].sort((a, b) => a - b)
  const choose = (from: number, kept: ReadonlyArray<number>, lost: ReadonlyArray<number>): void => {
    if (lost.length === count) visit([...kept, ...ordered.slice(from)], lost)
    if (lost.length === count || from === ordered.length) return
    const message = ordered[from]!
    choose(from + 1, kept, [...lost, message])
    // Of equal messages, lose the first ones: any other choice leaves the same messages.
    let equal = from + 1
    while (ordered[equal] === message) equal++
    choose(equal, [...kept, ...ordered.slice(from, equal)], lost)
  }
  choose(0, [], [])
}
