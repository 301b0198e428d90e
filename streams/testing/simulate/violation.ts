/** A property that does not hold, and a description. */
export interface BrokenProperty {
  readonly name: string
  readonly message: string
}

/** The first property that did not hold. The run ended there. */
export interface SimulatedViolation extends BrokenProperty {
  /** Virtual time. */
  readonly at: number
}
