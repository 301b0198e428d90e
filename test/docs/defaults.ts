const sizes: Readonly<Record<string, number>> = { KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30 }

/** The value in a cell: 1,000, 4 MiB or true. Null for any other text. */
export const valueOf = (text: string): number | boolean | null => {
  if (text === 'true' || text === 'false') return text === 'true'
  const [, digits, unit] = /^([\d,.]+)(?: ([KMG]iB))?$/.exec(text) ?? []
  return digits === undefined ? null : Number(digits.replaceAll(',', '')) * (unit === undefined ? 1 : sizes[unit]!)
}

/**
 * The defaults in the tables of a page: numbers, and true or false. A row has names of options, then as many values:
 * `maxBatch`, `maxBatchBytes` and 256, 1 MiB.
 */
export const defaultsIn = (page: string): Readonly<Record<string, number | boolean>> => {
  const found: Record<string, number | boolean> = {}
  for (const [, names = '', values = ''] of page.matchAll(/^\| (`[\w.]+`(?:, `[\w.]+`)*) \| ([^|]+) \|/gm)) {
    const texts = values.split(', ')
    names.split(', ').forEach((name, i) => {
      const value = valueOf(texts[i] ?? '')
      if (value !== null) found[name.replaceAll('`', '')] = value
    })
  }
  return found
}

/** The options whose defaults are numbers. */
export const numbersIn = (options: object): Readonly<Record<string, number>> =>
  Object.fromEntries(Object.entries(options).filter((entry): entry is [string, number] => typeof entry[1] === 'number'))
