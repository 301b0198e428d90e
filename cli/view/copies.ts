interface Refusing {
  readonly id: string
  readonly copies?: ReadonlyArray<string>
}

/** A sentence for each server that the others refuse, because it runs from a copy of its data directory. */
export const copyNotes = (statuses: ReadonlyArray<Refusing>): ReadonlyArray<string> =>
  [...new Set(statuses.flatMap(({ copies = [] }) => copies))].sort().map((copy) => {
    const by = new Set(statuses.filter(({ copies = [] }) => copies.includes(copy)).map(({ id }) => id))
    return `${copy} runs from a copy of its data directory, and is refused by ${[...by].sort().join(', ')}. Their logs say what to do.`
  })
