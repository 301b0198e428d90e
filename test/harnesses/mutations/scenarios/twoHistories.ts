import { createRaft } from '../../../../streams/server/createRaft.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { type MemoryStorage, memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { seeded } from '../../../../streams/testing/random.js'
import { findings, type Scenario, spread } from './scenario.js'

const ids = ['n1', 'n2', 'n3']
const longestMs = 30_000

/**
 * Two clusters with the same names live apart. Then one server of the first meets two of the second. Its log may be
 * ahead, so the others may elect it. They cannot take its entries, because they have committed other ones. They must
 * elect one of theirs and serve again.
 */
export const twoHistories: Scenario = {
  name: 'two histories',
  checks: ['no service beside another history'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const scheduler = new VirtualScheduler()
    /** False: as in Figure 2, a leader leads on although the others do not answer it. */
    const checkQuorum = seed % 2 === 1
    const { say, violations } = findings()

    /**
     * Runs three servers with a client, until so many commands are acknowledged or time is up. Returns how many were.
     */
    const run = (disks: ReadonlyArray<MemoryStorage>, commands: number): number => {
      const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 10 } })
      const servers = ids.map((id, i) =>
        createRaft({ id, network: network.join(id), storage: disks[i]!, codec: utf8, scheduler, random, checkQuorum }),
      )
      for (const server of servers) server.start()
      let acknowledged = 0
      for (const end = scheduler.now() + longestMs; acknowledged < commands && scheduler.now() < end;) {
        scheduler.runUntil(scheduler.now() + 100)
        for (const server of servers)
          server.propose(`${scheduler.now()}`).subscribe((event) => {
            if (event._tag === 'Applied') acknowledged++
          })
      }
      for (const server of servers) server.kill()
      return acknowledged
    }

    const [some, others] = [ids.map(() => memoryStorage(ids)), ids.map(() => memoryStorage(ids))]
    const few = (): number => 1 + Math.floor(random() * 4)
    for (const disks of [some, others]) for (let lives = few(); lives > 0; lives--) run(disks, few())
    const met = run([some[0]!, others[1]!, others[2]!], 3)
    if (met < 3) say('no service beside another history', `${met} of 3 commands are acknowledged`)
    return violations()
  },
}
