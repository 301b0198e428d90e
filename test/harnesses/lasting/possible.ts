import { type Position, positions, type Scene } from './scenes.js'

/* What the faults of a scene leave possible, whatever the product does. */

const leftAt = ({ faults }: Scene, position: Position) =>
  faults.filter(({ at }) => at === position).map(({ condition }) => condition.leaves)

export const isFit = (scene: Scene, position: Position): boolean => leftAt(scene, position).every((left) => left === 'work')

const stores = (scene: Scene, position: Position): boolean => !leftAt(scene, position).includes('nothing')

export const reaches = ({ linkFaults }: Scene, a: Position, b: Position): boolean =>
  a === b || linkFaults.every(({ condition, between }) => condition.carriesMessages || !between.includes(a) || !between.includes(b))

/** A replica that would hold the lead may win an election, so a majority must do without it. */
const counts = (scene: Scene, position: Position): boolean =>
  stores(scene, position) && !scene.faults.some(({ at, condition }) => at === position && condition.holdsLead === true)

/**
 * A take-over needs followers that reach each other promptly, and whose reads both wait for the leader. One busy
 * follower may wait alone, and the read of a hung one waits for its own state machine.
 */
export const keepsThinLeader = ({ faults, linkFaults }: Scene, leader: Position | undefined): boolean => {
  if (leader === undefined) return false
  const slowed = faults.filter(({ condition }) => condition.slowsByMs !== undefined)
  const hung = faults.filter(({ name }) => name === 'hungMachine')
  const areUnequal = [slowed, hung].some((such) => such.length === 1 && such[0]!.at !== leader)
  const areApart = linkFaults.some(({ between }) => !between.includes(leader))
  return faults.some(({ at, condition }) => at === leader && condition.holdsLead === true) && (areUnequal || areApart)
}

/** True if a fit voter and a storing majority reach each other. `leader` has the lead now, perhaps by an election. */
export const canServe = (scene: Scene, leader: Position | undefined): boolean =>
  !keepsThinLeader(scene, leader) &&
  positions.some(
    (fit) =>
      isFit(scene, fit) && positions.filter((other) => counts(scene, other) && reaches(scene, fit, other)).length > positions.length / 2,
  )

/** The further time that a command or a read may take. */
export const slownessMs = ({ faults }: Scene): number => Math.max(0, ...faults.map(({ condition }) => condition.slowsByMs ?? 0))

export const holdersOfLead = ({ faults }: Scene): number => faults.filter(({ condition }) => condition.holdsLead === true).length
