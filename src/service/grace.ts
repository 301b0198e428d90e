/** Followers put off an election for the leader of `term`, for `ms` after they have learned of `marker`. */
export interface Grace {
  /** It keeps its identity until the leader renews the grace. */
  readonly marker: object
  readonly term: number
  readonly ms: number
}

export const firstGraceMs = 10_000
export const maxGraceMs = 80_000
