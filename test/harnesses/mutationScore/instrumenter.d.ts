/* The part of Stryker that we use. Its own types do not compile with `exactOptionalPropertyTypes`. */

interface File {
  readonly name: string
  readonly content: string
}

export interface Position {
  /** From 0 on. */
  readonly line: number
  readonly column: number
}

interface Mutant {
  readonly id: string
  readonly fileName: string
  readonly location: { readonly start: Position; readonly end: Position }
  readonly replacement: string
  /** `Ignored`: its kind is excluded. */
  readonly status?: string
}

interface Options {
  readonly plugins: null
  readonly excludedMutations: ReadonlyArray<string>
  readonly ignorers: ReadonlyArray<never>
}

export class Instrumenter {
  constructor(logger: Readonly<Record<string, () => unknown>>)
  /** Puts every small change behind a switch. */
  instrument(
    files: ReadonlyArray<File & { readonly mutate: boolean }>,
    options: Options,
  ): Promise<{ readonly files: ReadonlyArray<File>; readonly mutants: ReadonlyArray<Mutant> }>
}
