import { VirtualScheduler } from '../streams/base/time/heapScheduler.js'
import { memoryNetwork } from '../streams/network/memory/memoryNetwork.js'
import type { MemoryNetworkOptions } from '../streams/network/memory/options.js'

/** Mulberry32: the same seed gives the same numbers. */
export const seededRandom = (seed: number) => (): number => {
  seed = (seed + 0x6d2b79f5) | 0
  let t = Math.imul(seed ^ (seed >>> 15), 1 | seed)
  t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t
  return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32
}

/** What each test cluster in virtual time stands on: a clock, random numbers and a network. */
export const virtualTime = (random: () => number, links: MemoryNetworkOptions = {}) => {
  const scheduler = new VirtualScheduler()
  const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 3 }, ...links })
  /** Lets virtual time pass. */
  const run = (ms: number): void => scheduler.runUntil(scheduler.now() + ms)
  return { scheduler, random, network, run }
}
