import { randomFor } from '../../../streams/testing/runtime/process.js'
import { Time } from '../../../streams/testing/runtime/time.js'
import { inVirtualTime } from '../../../streams/testing/runtime/virtual.js'
import { Story } from '../../../streams/testing/runtime/story.js'
import { busyCourses } from './busyCourses.js'
import { closeEach, type Findings, holdFaults, stayHealthy, testPromise } from './courses.js'
import { judgeSafety, type Violation } from './rules.js'
import { positions, type Scene, sceneNamed } from './scenes.js'
import { slowCourses } from './slowCourses.js'
import { Stage } from './stage.js'

interface SceneOptions {
  /** It decides which name leads, the delays, and the moment of the faults. Default 1. */
  readonly seed?: number
  /** Gets the story of the scene, and those of the closes and of each kill from that moment on. */
  readonly onStory?: (lines: ReadonlyArray<string>) => void
}

const startsAt = Date.UTC(2030, 0, 1)

/** Runs a scene such as `store fullDisk@lower fullDisk@higher`, and returns what it violates. */
export const runScene = async (name: string, { seed = 1, onStory }: SceneOptions = {}): Promise<ReadonlyArray<Violation>> => {
  const scene = sceneNamed(name)
  const first = await runCourse(scene, seed, courseOf(scene))
  const { promise } = first
  const violations = [...first.violations]
  onStory?.(first.lines)
  // A restart would change the conditions, so the closes and each kill have a run of their own.
  if (scene.faults.length + scene.linkFaults.length > 0) {
    const closes = await runCourse(scene, seed, closeEach)
    violations.push(...closes.violations)
    onStory?.(closes.lines.slice(closes.lines.findIndex((line) => line.includes('closes '))))
  }
  if (promise !== undefined && !scene.faults.some(({ condition }) => condition.showsOnlyAtLeader === true))
    for (const victim of positions) {
      const kill = await runCourse(scene, seed, (stage) => testPromise(stage, promise, victim))
      violations.push(...kill.violations.filter(({ why }) => !violations.some((known) => known.why === why)))
      onStory?.(kill.lines.filter((line) => Number.parseFloat(line) >= promise.at / 1_000))
      if (kill.violations.length > 0) break
    }
  return violations
}

const courseOf = ({ slowness, faults, linkFaults }: Scene): ((stage: Stage) => Promise<Findings>) => {
  if (slowness !== undefined) return { ...slowCourses, ...busyCourses }[slowness]
  return faults.length + linkFaults.length === 0 ? stayHealthy : holdFaults
}

const runCourse = async (scene: Scene, seed: number, course: (stage: Stage) => Promise<Findings>) => {
  const time = new Time()
  const story = new Story(time)
  const ownSeed = Math.floor(randomFor(seed, scene.name)() * 2 ** 32)
  let findings: Findings = { violations: [] }
  await inVirtualTime({ seed: ownSeed, time, story, startsAt }, async (operator) => {
    const stage = new Stage(scene, operator)
    await stage.open()
    await stage.beginFaults()
    const { violations, promise } = await course(stage)
    findings = { violations: [...violations, ...judgeSafety(stage)], promise }
  })
  if (story.failure !== null) findings = { violations: [{ rule: 'runs', why: story.failure.message }] }
  return { ...findings, lines: story.lines }
}
