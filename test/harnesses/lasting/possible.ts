import { type Position, positions, type Scene } from './scenes.js'

/* What the faults of a scene leave possible, whatever the product does. */

const leftAt = ({ faults }: Scene, position: Position) =>
  faults.filter(({ at }) => at === position).map(({ condition }) => condition.leaves)

export const isFit = (scene: Scene, position: Position): boolean => leftAt(scene, position).every((left) => left === 'work')

const stores = (scene: Scene, position: Position): boolean => !leftAt(scene, position).includes('nothing')

export const reaches = ({ linkFaults }: Scene, a: Position, b: Position): boolean =>
  a === b || linkFaults.every(({ condition, between }) => condition.carriesMessages || !between.includes(a) || !between.includes(b))

/** True if a fit voter and a storing majority reach each other. */
export const canServe = (scene: Scene): boolean =>
  positions.some(
    (fit) =>
      isFit(scene, fit) && positions.filter((other) => stores(scene, other) && reaches(scene, fit, other)).length > positions.length / 2,
  )
