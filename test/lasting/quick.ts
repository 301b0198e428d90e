import { type Scene, scenes } from './scenes.js'

/** A prime, so that the sample follows no pattern of the positions. */
const stride = 47

const isBasic = ({ faults, linkFaults, hasReports }: Scene): boolean =>
  hasReports && faults.length + linkFaults.length <= 1 && faults.every(({ at }) => at === 'leader')

/** Pairs that need the replicas to know each other's conditions. */
const hardPairs = [
  'store fullDisk@lower fullDisk@higher',
  'store outvotedStopped@lower closing@leader',
  'store wrongClock@leader outvotedStopped@lower',
  'scan fullDisk@leader unreadable@lower',
  'scan unreadable@all',
]

/** The scenes of the gate: the healthy ones, each condition at the leader, each cut, and a sample of all others. */
export const quickScenes: ReadonlyArray<Scene> = scenes.filter(
  (scene, i) => isBasic(scene) || hardPairs.includes(scene.name) || i % stride === 0,
)
