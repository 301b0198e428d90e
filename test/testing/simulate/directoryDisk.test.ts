import { describe, expect, it } from '@jest/globals'
import { from, lastValueFrom, type Observable } from 'rxjs'
import type { Persist } from '../../../src/raft/effect.js'
import { type Incarnation, nodeId } from '../../../src/raft/ids.js'
import { bootstrap } from '../../../streams/storage/disk/bootstrap.js'
import { SimulatedDirectory } from '../../../streams/storage/simulated/simulatedDirectory.js'
import { SimulatedFiles, simulatedPath } from '../../../streams/storage/simulated/simulatedFiles.js'
import type { OpenStorage, StorageError } from '../../../streams/storage/storage.js'
import { atOnce, decayed } from '../../../streams/testing/simulate/decay.js'
import { directoryDisk } from '../../../streams/testing/simulate/directoryDisk.js'
import type { FaultName } from '../../../streams/testing/simulate/faults/index.js'
import { Gate } from '../../../streams/testing/simulate/gate.js'
import type { DiskFaults, DiskOwner } from '../../../streams/testing/simulate/machineDisk.js'
import { seeded } from '../../../streams/testing/random.js'
import { simulate } from '../../../streams/testing/simulate.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { command, configuration, done, hardState, incarnation, persist, withDisk } from '../../storage/support.js'

const owner: DiskOwner = { id: nodeId('n1'), incarnation: incarnation as Incarnation, members: [nodeId('n1')] }
const first = persist({ hardState: hardState(1, 'n1'), entries: [command(1, 'a'), command(1, 'b')] })

/** A disk, the results of its writes, and its server's processes. */
const aDisk = (faults: Partial<DiskFaults>, seed = 1) => {
  const scheduler = new VirtualScheduler()
  const disk = directoryDisk(owner, new Gate(scheduler), seeded(seed), faults)
  const received: string[] = []
  const start = () => {
    let open: OpenStorage | null = null
    const process = from(disk.open()).subscribe((value) => {
      open = value
    })
    scheduler.runUntil(scheduler.now() + 200)
    const write = (...batch: ReadonlyArray<Persist>): void => {
      from(open!.write(batch) as Observable<never>).subscribe({
        complete: () => received.push('done'),
        error: (error: unknown) => received.push((error as StorageError)._tag),
      })
    }
    return { write, crash: () => process.unsubscribe(), found: () => open?.recovered.log.lastIndex }
  }
  return { disk, scheduler, received, start }
}

describe('the data directory of a simulated server', () => {
  it.each(['kept', 'lost', 'torn'] as const)('has everything that was acknowledged; a write in flight is %s', (onCrash) => {
    let under = 0
    const seen = Array.from({ length: 40 }, (_, seed) => {
      const { disk, start, received, scheduler } = aDisk({ writeMs: { min: 0, max: 5 }, onCrash }, seed)
      const { write, crash } = start()
      write(first)
      scheduler.runUntil(scheduler.now() + 3)
      crash()
      under += disk.stats[onCrash]
      return `${received.length > 0 ? 'acknowledged' : 'in flight'}: ${start().found()}`
    })
    // Of a write in flight, the log may be there, and the vote file not yet.
    expect([...new Set(seen)].sort()).toEqual(['acknowledged: 2', 'in flight: 0', 'in flight: 2'])
    expect(under).toBeGreaterThan(5)
  })

  it('hangs until the fault ends', () => {
    const { disk, scheduler, start, received } = aDisk({})
    const { write } = start()
    disk.setFaults({ hung: true })
    write(first)
    scheduler.runUntil(5_000)
    expect(received).toEqual([])
    disk.setFaults({ hung: false })
    scheduler.runUntil(5_010)
    expect(received).toEqual(['done'])
  })

  it('fails, and is not written to any more', () => {
    const { disk, scheduler, start, received } = aDisk({})
    const { write } = start()
    disk.setFaults({ failing: true })
    write(first)
    scheduler.runUntil(scheduler.now() + 1)
    expect([received, disk.stats.failed > 0]).toEqual([['StorageFailed'], true])
  })

  it('is full, and goes on when there is space', () => {
    const { disk, scheduler, start, received } = aDisk({})
    const { write } = start()
    disk.setFaults({ full: true })
    write(persist({ entries: [command(1, 'x'.repeat(20_000))] }))
    scheduler.runUntil(5_000)
    expect([received, disk.stats.refused > 1]).toEqual([[], true])
    disk.setFaults({ full: false })
    scheduler.runUntil(6_100)
    expect(received).toEqual(['done'])
  })

  it('is empty after it was replaced', () => {
    const { disk, scheduler, start } = aDisk({})
    const { write, crash } = start()
    write(first)
    scheduler.runUntil(scheduler.now() + 10)
    crash()
    disk.replace(owner)
    expect(start().found()).toBe(0)
  })
})

describe('a disk that decays', () => {
  /** A server that starts from it finds one batch. */
  const written = async (): Promise<SimulatedDirectory> => {
    const directory = new SimulatedDirectory()
    const { fileSystem } = new SimulatedFiles(directory, false, atOnce)
    await lastValueFrom(bootstrap(simulatedPath, { id: 'n1', clusterId: 'test', configuration, incarnation }, fileSystem))
    await withDisk(simulatedPath, (open) => done(open.write([first])), { fileSystem, growBytes: 600 })
    return directory
  }

  it('is refused, or found as it was, whatever bit has flipped', async () => {
    const directory = await written()
    const random = seeded(1)
    expect(() => {
      for (let bits = 0; bits < 100; bits++) decayed(directory, random)
    }).not.toThrow()
  })

  it('is detected if a server starts with something else', async () => {
    const directory = await written()
    const other = new SimulatedDirectory()
    await lastValueFrom(
      bootstrap(
        simulatedPath,
        { id: 'n1', clusterId: 'test', configuration, incarnation },
        new SimulatedFiles(other, false, atOnce).fileSystem,
      ),
    )
    directory.aged = () => other
    expect(() => decayed(directory, seeded(1))).toThrow('a flipped bit is found, or makes no difference')
  })
})

describe('a bit that flips while a server is stopped', () => {
  it('costs the server its disk if it is refused, and then an operator admits it again', () => {
    const lines: string[] = []
    const options = { servers: 5, forMs: 60_000, disk: directoryDisk, faults: { flippedBit: 1 }, tell: (line: string) => lines.push(line) }
    const { faults, violation } = simulate(1, options)
    expect({ violation, hasFlipped: faults.flippedBit!.effective > 3 }).toEqual({ violation: null, hasFlipped: true })
    expect(lines.some((line) => line.endsWith('refuses its disk, and an operator replaces it'))).toBe(true)
  })
})

describe('a simulation with the real disk', () => {
  const diskFaults = [
    'powerLoss',
    'tornWrite',
    'slowDisk',
    'hungDisk',
    'failingDisk',
    'fullDisk',
    'emptyDisk',
    'blackout',
    'flippedBit',
  ] as const
  const faults = Object.fromEntries(diskFaults.map((name) => [name, 1])) as Partial<Record<FaultName, number>>

  it('has an effect of every fault of a disk, and loses nothing', () => {
    const seen = new Set<string>()
    for (let seed = 1; seed <= 6 && seen.size < diskFaults.length; seed++) {
      const run = simulate(seed, { servers: 3, forMs: 30_000, disk: directoryDisk, faults })
      expect({ seed, violation: run.violation }).toEqual({ seed, violation: null })
      for (const [name, { effective }] of Object.entries(run.faults)) if (effective > 0) seen.add(name)
    }
    expect([...seen].sort()).toEqual([...diskFaults].sort())
  })

  it('is the same history for the same seed', () => {
    const [one, other] = [1, 2].map(() => simulate(3, { forMs: 10_000, disk: directoryDisk }))
    expect(other!.hash).toBe(one!.hash)
    expect(one!.hash).not.toBe(simulate(3, { forMs: 10_000 }).hash)
  })
})
