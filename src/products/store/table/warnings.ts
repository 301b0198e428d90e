/* A table is a value that belongs to no store, so its warnings have one listener: `rxraft/store` shows them. */

let listener: (warning: string) => void = () => undefined

/** Each names an index or a field of the program, so they are few. */
const given = new Set<string>()

export const onTableWarning = (listen: (warning: string) => void): void => void (listener = listen)

export const warnOnce = (warning: string): void => {
  if (given.has(warning)) return
  given.add(warning)
  listener(warning)
}
