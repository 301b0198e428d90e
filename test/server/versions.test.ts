import { describe, expect, it } from '@jest/globals'
import { lastValueFrom } from 'rxjs'
import { newestVersion } from '../../src/raft/state/version.js'
import { cluster, leading, now, seen, type Server } from './cluster.js'

/* Servers are replaced one after another by a build whose state machine knows commands of version 2. */

const ids = ['n1', 'n2', 'n3']
const incarnation = '0123456789abcdef0123456789abcdef'

describe('a rolling upgrade', () => {
  it('raises the version of commands when the last server was replaced, and every server reports it', () => {
    const first = cluster({ ids, storage: { incarnation } })
    first.elect()
    const running: Server[] = [...first.servers]
    for (const [i, id] of ids.entries()) {
      expect(running.map(({ stateMachineVersion$ }) => now(stateMachineVersion$))).toEqual([1, 1, 1])
      running[i]!.close()
      first.run(2_000)
      running[i] = first.create(id, { stateMachineVersion: 2 })
      running[i].start()
      first.run(2_000)
    }
    expect(running.map(({ stateMachineVersion$ }) => now(stateMachineVersion$))).toEqual([2, 2, 2])
    const metrics = seen(leading(running).metrics$, ({ clusterVersion, stateMachineVersion }) => [clusterVersion, stateMachineVersion])
    first.run(1)
    expect(metrics[0]).toEqual([newestVersion, 2])
  })

  it('has no way back: an older build stops, and says what to run', async () => {
    const { elect, run, create } = cluster({ ids, storage: { incarnation }, server: { stateMachineVersion: 2 } })
    const { followers } = elect()
    const [one] = followers
    one!.close()
    run(1_000)
    const older = create(one!.id, { stateMachineVersion: 1 })
    older.start()
    run(1_000)
    const reason = await lastValueFrom(older.stopped$)
    expect(reason).toHaveProperty('message', expect.stringContaining('whose option stateMachineVersion is at least 2'))
  })
})
