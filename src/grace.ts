/* The bounds of the grace that slow work asks for (src/raft/electionWait.ts). */

export const firstGraceMs = 10_000
export const maxGraceMs = 80_000
