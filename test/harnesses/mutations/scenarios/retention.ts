import { maxClockSkewMs } from '../../../../src/products/store/lead/clockVerdict.js'
import { Pruner } from '../../../../streams/products/store/archive/prune.js'
import { seeded } from '../../../../streams/testing/random.js'
import { baseName, segmentName } from '../../../products/store/archive/sortedObjects.js'
import { virtualSink } from '../../../products/store/archive/virtualSink.js'
import { findings, type Scenario, spread } from './scenario.js'

interface Made {
  readonly name: string
  readonly kind: 'base' | 'damaged base' | 'half a base' | 'segment'
  readonly index: number
  readonly timeMs: number
}

const minuteMs = 60_000

/** The rule of retention, on a whole listing at once. */
const findExpired = (all: ReadonlyArray<Made>, fromMs: number, toMs: number): ReadonlyArray<Made> => {
  let kept: Made | undefined
  for (const base of all.filter(({ kind, timeMs }) => (kind === 'base' || kind === 'damaged base') && timeMs <= toMs)) {
    if (base.timeMs >= fromMs) break
    kept = base
  }
  if (kept?.kind !== 'base') return []
  const older = all.filter(({ kind, index }) => index < kept.index || (kind === 'segment' && index === kept.index))
  return older.some(({ kind, timeMs }) => kind === 'segment' && fromMs <= timeMs && timeMs <= toMs) ? [] : older
}

/** An archive with an entry a minute, overlaps, faulty bases, and bases from wrong clocks. */
function* drawObjects(below: (n: number) => number, entries: number): Generator<Made, void> {
  for (let index = 3; index < entries; index++) {
    const timeMs = index * minuteMs
    yield { name: segmentName('h', index, timeMs), kind: 'segment', index, timeMs }
    if (below(10) === 0) yield { name: segmentName('h', index, timeMs, index - 3), kind: 'segment', index, timeMs }
    if (index > 3 && below(entries / 8) > 0) continue
    const baseMs = [0, 1e13][below(8)] ?? timeMs
    yield {
      name: baseName('h', index, baseMs),
      kind: (['damaged base', 'half a base'] as const)[below(10)] ?? 'base',
      index,
      timeMs: baseMs,
    }
  }
}

/** Retention runs again and again, with restarts and locked objects. It must delete exactly what the rule names. */
export const retention: Scenario = {
  name: 'retention',
  checks: ['as the rule', 'bounded retention'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const below = (n: number): number => Math.floor(random() * n)
    const { say, violations } = findings()
    const entries = seed % 5 === 1 ? 5_000 : 60
    const keepMs = (1 + below(entries / 3)) * minuteMs
    let left = [...drawObjects(below, entries)]
    const foreign = ['h/log/0.txt', 'h/base/notes', baseName('h2', 1, 0), segmentName('g', 2, 0)]
    const { objects, world, counts, context, prune } = virtualSink([...foreign, ...left.map(({ name }) => name)])
    for (const { name, kind } of left) if (kind.includes(' ')) objects.put(name, new Uint8Array(kind === 'damaged base' ? 1 : 0))
    world.heedsLimit = below(3) > 0
    let pruner = new Pruner(context, keepMs)
    for (let wallMs = 0; wallMs < 2 * entries * minuteMs; wallMs += below(entries / 2) * minuteMs) {
      if (below(3) === 0) pruner = new Pruner(context, keepMs)
      const locked = new Set(left.filter(() => below(entries) < 3).map(({ name }) => name))
      world.isLocked = (name) => locked.has(name)
      const expired = new Set(findExpired(left, wallMs - keepMs, wallMs + maxClockSkewMs))
      prune(pruner, wallMs)
      left = left.filter((object) => !expired.has(object) || locked.has(object.name))
      const expected = [...foreign, ...left.map(({ name }) => name)].sort()
      if (expected.join() !== objects.names.join())
        say('as the rule', `at ${wallMs} ms ${objects.names.length} objects are left, and the rule leaves ${expected.length}`)
    }
    if (world.heedsLimit && counts.longest > 2_000) say('bounded retention', `one listing had ${counts.longest} objects`)
    return violations()
  },
}
