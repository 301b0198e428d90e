/** Each trouble is logged at most once in this time. */
const quietMs = 60_000

/** Limits how often the log repeats a line. The keys must come from the code, because each one is remembered. */
export class Repeats<Key> {
  private readonly logged = new Map<Key, { readonly at: number; repeats: number }>()

  /** Returns the end of the line, which counts the omitted ones. Returns null if this line must be omitted too. */
  note(key: Key, at: number): string | null {
    const last = this.logged.get(key)
    if (last !== undefined && at < last.at + quietMs) {
      last.repeats++
      return null
    }
    this.logged.set(key, { at, repeats: 0 })
    return last === undefined || last.repeats === 0 ? '' : ` Repeats since the last such line: ${last.repeats}.`
  }
}
