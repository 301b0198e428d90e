/* The settings with which both simulators run a service. */

/** Sessions that end while their clients are cut off, in a quarter of the runs. */
export const sessionTtls = [600_000, 600_000, 600_000, 4_000] as const

/** Several checks in each run, also during its faults. */
export const hashCheckMs = 2_000
