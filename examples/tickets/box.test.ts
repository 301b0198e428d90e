import { test } from 'node:test'
import { simulateStore } from 'rxraft/testing'
import { z } from 'zod'
import { simulation } from './simulation.ts'

const { SEEDS } = z.object({ SEEDS: z.coerce.number().int().min(1).default(3) }).parse(process.env)

for (let seed = 1; seed <= SEEDS; seed++)
  await test(`the box office keeps its rules under the faults of seed ${seed}`, async () => {
    await simulateStore(seed, simulation)
  })
