/** The report of a check. */
export interface Violation {
  /** The name of the check. */
  readonly check: string
  readonly why: string
}

/**
 * A history of a cluster, a store or a disk, drawn from a seed, with checks. The same seed gives the same history.
 * Without a mistake, no check may find anything with any seed.
 */
export interface Scenario {
  readonly name: string
  /** The checks that can find something. */
  readonly checks: ReadonlyArray<string>
  readonly run: (seed: number) => ReadonlyArray<Violation> | Promise<ReadonlyArray<Violation>>
}

/** Keeps the first violation of each check. */
export const findings = () => {
  const found = new Map<string, string>()
  return {
    say: (check: string, why: string): void => {
      if (!found.has(check)) found.set(check, why)
    },
    violations: (): ReadonlyArray<Violation> => Array.from(found, ([check, why]) => ({ check, why })),
  }
}

/** Makes neighbouring seeds give very different numbers. */
export const spread = (seed: number): number => Math.imul(seed + 1, 0x9e37_79b1) | 0
