import type { Behaviour } from '../../../cli/lab/behaviour.js'
import type { Script } from '../../../cli/lab/script.js'
import { ShardLab } from '../../../cli/lab/shards/shardLab.js'

const gids = [100, 101, 102]
const names = ['0', '1', '2', '3', '4', '5']
const events = 25

/** Reads, appends and puts, until it is over. */
function* client(lab: ShardLab, me: number, isOver: () => boolean): Script {
  for (let n = 0; !isOver(); n++) {
    const [key, part] = [names[lab.below(names.length)]!, ` ${me}.${n}`]
    const roll = lab.below(100)
    if (roll < 55) yield* lab.append(me, key, part)
    else if (roll < 60) yield* lab.put(me, key, part)
    else yield* lab.get(me, key)
    yield lab.below(60)
  }
}

function* restarts(lab: ShardLab, servers: ReadonlyArray<number>): Script {
  for (const i of servers) lab.crash(i)
  yield lab.below(1_000)
  for (const i of servers) lab.restart(i)
}

function* storm(lab: ShardLab): Script {
  yield* lab.join(0, 100)
  let isOver = false
  const clients = lab.clients.slice(1).map((me) => lab.fork(client(lab, me, () => isOver)))
  const there = new Set([100])
  for (let n = 0; n < events; n++) {
    yield lab.below(700)
    const gid = gids[lab.below(gids.length)]!
    const roll = lab.below(10)
    if (roll < 2) yield* restarts(lab, [lab.below(lab.servers)])
    else if (roll < 3) yield* restarts(lab, lab.serversOf(gid))
    else if (roll < 5 && there.has(gid)) yield* lab.move(0, lab.below(10), gid)
    else if (there.delete(gid)) yield* lab.leave(0, gid)
    else {
      there.add(gid)
      yield* lab.join(0, gid)
    }
  }
  yield* lab.join(0, ...gids)
  isOver = true
  yield* lab.waitFor(clients)
  lab.expectLinearizable()
}

/**
 * More than the lab asks: servers of groups and of the controller restart, all groups may leave, single shards move,
 * and the network loses messages, all at the same time.
 */
export const shardStorm: Behaviour = {
  name: 'ShardStorm',
  part: '5B',
  section: null,
  title: 'everything at once',
  servers: 12,
  begin: (setting) => {
    const cluster = new ShardLab(setting, { groups: 3, clients: names.map(() => 0), reliable: false, maxRaftStateBytes: 300 })
    return { cluster, script: storm(cluster) }
  },
  handout: null,
  limits: [],
}
