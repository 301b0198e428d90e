/** A status decides a bootstrap or a repair for so long. */
export const recentMs = 3_000
/** Its address is used for so long. */
export const keptMs = 30_000

/** The time between two probes of an address: while something is missing, after a while of that, and at rest. */
export const probeMs = { eager: 200, patient: 1_000, leader: 2_000, atRest: keptMs / 3 }
/** A replica probes eagerly for so long. */
export const eagerForMs = 5_000
/** An empty replica waits so long for further answers, because they may show data of a second cluster. */
export const gatherMs = 100
/** A founder listens for so long before it bootstraps. By then a member with data that it does not know has called. */
export const graceMs = 1.5 * probeMs.patient

/** The pause after a repair or a refused read, and between two looks at a learner that is new or behind. */
export const retryMs = 100
/** Silence is not an event. So the autopilot looks at its server after this time at the latest. */
export const maxSleepMs = 500

/** A wait is reported after this time. */
export const warnAfterMs = { empty: 2_000, healing: 2_000, notReady: 5_000, unwell: 2_000 }

/** The longest time for which a learner stays ready after the leader has last heard it. */
export const staysReadyMs = 5_000

/** A follower that has just returned is still unreached in the statuses of the others. After this time it is not. */
export const cutAfterMs = 6_000

/** A follower answers a heartbeat without its disk. So a link is full if the answers take this long. */
export const fullLinkMs = 3_000
