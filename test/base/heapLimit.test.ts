import { expect, it } from '@jest/globals'
import { oldSpaceOf } from '../../streams/base/heapLimit.js'

const MiB = 2 ** 20

// Each row has the sizes that Node 26.15 reports with that much memory, in MiB.
it.each([
  { memory: 384, flags: '', heapLimit: 268, old: 256 },
  { memory: 512, flags: '', heapLimit: 268, old: 256 },
  { memory: 600, flags: '', heapLimit: 324, old: 300 },
  { memory: 1_024, flags: '', heapLimit: 536, old: 512 },
  { memory: 3_072, flags: '', heapLimit: 1_632, old: 1_536 },
  { memory: 16_384, flags: '', heapLimit: 4_192, old: 4_096 },
  { memory: 16_384, flags: '--max-semi-space-size=128', heapLimit: 4_480, old: 4_096 },
  { memory: 16_384, flags: '--max-old-space-size=500 --max_old_space_size=96', heapLimit: 192, old: 96 },
  { memory: 16_384, flags: '--max-old-space-size-percentage=25', heapLimit: 4_192, old: 4_096 },
])('the old space has $old MiB with $memory MiB of memory and the flags "$flags"', ({ memory, flags, heapLimit, old }) => {
  expect(oldSpaceOf({ heapLimit: heapLimit * MiB, memory: memory * MiB, flags: [flags] })).toBe(old * MiB)
})

it('a heap that a flag has made small has a small space for new objects, also on a large machine', () => {
  expect(oldSpaceOf({ heapLimit: 268 * MiB, memory: 16_384 * MiB, flags: ['--max-heap-size=268'] })).toBe(244 * MiB)
})

it('a worker thread has a limit of its own, unless a flag names one', () => {
  const worker = { heapLimit: 192 * MiB, memory: 16_384 * MiB, workerMiB: 32 }
  expect([[], ['--max-old-space-size=96']].map((flags) => oldSpaceOf({ ...worker, flags }))).toEqual([32 * MiB, 96 * MiB])
})
