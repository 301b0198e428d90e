import { of } from 'rxjs'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import type { Pruner } from '../../../../streams/products/store/archive/prune.js'
import { takingLimit } from '../../../../streams/products/store/archive/sink.js'
import type { TaskContext } from '../../../../streams/products/store/archive/tasks.js'
import { memoryFile } from './memoryFile.js'
import { SortedObjects } from './sortedObjects.js'

/** The surroundings of a writer in virtual time. Its sink answers at once, and counts what it is asked for. */
export const virtualSink = (names: Iterable<string> = [], history = 'h') => {
  const objects = new SortedObjects().fill(names)
  const scheduler = new VirtualScheduler()
  const world = { heedsLimit: true, mayPrune: true, addedBytes: 0, isLocked: (_name: string): boolean => false }
  const counts = { puts: 0, gets: 0, lists: 0, deletes: 0, listed: 0, longest: 0 }
  const warnings: string[] = []
  const sink: TaskContext['sink'] = {
    put: (name, bytes) => {
      counts.puts++
      objects.put(name, Buffer.concat([bytes, new Uint8Array(world.addedBytes)]))
      return of(undefined)
    },
    get: (name) => {
      counts.gets++
      return of(objects.get(name))
    },
    list: takingLimit<TaskContext['sink']['list']>((prefix, after, options) => {
      const listing = objects.list(prefix, after, world.heedsLimit ? options?.limit : undefined)
      counts.lists++
      counts.listed += listing.length
      counts.longest = Math.max(counts.longest, listing.length)
      return of(listing.reverse())
    }),
    delete: (name) => {
      counts.deletes++
      if (world.isLocked(name)) throw new Error('The object is locked.')
      objects.delete(name)
      return of(undefined)
    },
  }
  const context: TaskContext = {
    sink,
    scheduler,
    cluster: 'c',
    history: () => history,
    mayWriteBase: () => true,
    mayPrune: () => world.mayPrune,
    hasOneVoter: () => false,
    agesFile: memoryFile('ages'),
    isBeyondCluster: () => of(false),
    announce: () => undefined,
    warn: (message) => void warnings.push(message),
  }
  /** Runs retention once at this time, and returns its problem. */
  const prune = (pruner: Pruner, wallMs: number): string | null => {
    let problem: string | null = 'The run has not ended.'
    pruner.run({ wallMs, at: 0, steadyMs: 0 }).subscribe((found) => (problem = found))
    scheduler.runUntil(scheduler.now() + 1)
    return problem
  }
  return { objects, scheduler, world, counts, warnings, context, prune }
}
