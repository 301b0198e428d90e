import { expect, it } from '@jest/globals'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../../streams/loop/run.js'
import { checkpointOf, stateIn } from '../../../streams/replica/recorder/checkpoint.js'
import { digestOf } from '../../../streams/replica/recorder/digest.js'
import { StepReader } from '../../../streams/replica/recorder/stepReader.js'
import { StepWriter } from '../../../streams/replica/recorder/stepWriter.js'
import { simulate } from '../../../streams/testing.js'

/** The steps between two checkpoints, as they would lie on a disk. */
interface Part {
  readonly from: string
  readonly bytes: Uint8Array
  readonly digests: ReadonlyArray<number>
}

const everySteps = 300

/** Records each server of a run, and begins anew after so many steps. */
const recorded = (seed: number, options: Parameters<typeof simulate>[1]): ReadonlyArray<Part> => {
  const steps = new Map<string, Inspection[]>()
  const parts: Part[] = []
  const end = (id: string): void => {
    const [first, ...rest] = steps.get(id) ?? []
    steps.delete(id)
    if (first === undefined) return
    const writer = new StepWriter()
    for (const step of [first, ...rest]) writer.write(step)
    parts.push({
      from: checkpointOf(first.before),
      bytes: writer.take().slice(),
      digests: [first, ...rest].map(({ after }) => digestOf(after)),
    })
  }
  simulate(seed, {
    ...options,
    inspect: (step) => {
      const { id } = step.after
      if (step.event._tag === 'Started' || steps.get(id)?.length === everySteps) end(id)
      steps.set(id, [...(steps.get(id) ?? []), step])
    },
  })
  for (const id of [...steps.keys()]) end(id)
  return parts
}

const replayed = ({ from, bytes }: Part): ReadonlyArray<number> => {
  let server: Server = stateIn(from)
  return new StepReader().read(bytes).map(({ at, event }) => {
    ;({ server } = checkedStep(server, event, at))
    return digestOf(server)
  })
}

it.each([1, 2, 3, 5, 8, 13])('each part of a run can be repeated from its checkpoint (seed %i)', (seed) => {
  const parts = recorded(seed, { forMs: 4_000 })
  expect(parts.length).toBeGreaterThan(3)
  for (const part of parts) expect(replayed(part)).toEqual(part.digests)
})

it('reads a lag as release 0.8.0 recorded it', () => {
  const writer = new StepWriter()
  writer.write({ at: 7, event: { _tag: 'Paused', forMs: 0, lagMs: 300 } } as unknown as Inspection)
  expect(new StepReader().read(writer.take())).toEqual([{ at: 7, event: { _tag: 'LagChanged', lagMs: 300 } }])
})
