import type { ObservableInput } from 'rxjs'
import type { LabKvServer, MakeRaft, MemoryPersister, PeerEnd, ShardConfig } from '../../../streams/lab.js'
import { ClerkCluster } from '../clerkCluster.js'
import { answerOf, type Script } from '../script.js'
import { expectFields, kindOf } from '../shape.js'
import type { JudgedClerk, JudgedCtrlerClerk, Setting } from '../subject.js'

export interface ShardSetup {
  readonly groups: number
  /** For each client, the controller that it asks: 0, or 1 for another one, which knows nothing of the first. */
  readonly clients: ReadonlyArray<number>
  readonly reliable: boolean
  readonly maxRaftStateBytes: number | null
}

/** The servers of each group, and of each controller. */
const groupSize = 3
const firstGid = 100
const shardCount = 10

const nameIn = (gid: number, me: number): string => `server-${gid}-${me}`

/** The names of the servers of a group, also of one that does not run. */
export const namesOf = (gid: number): ReadonlyArray<string> => Array.from({ length: groupSize }, (_, me) => nameIn(gid, me))

/**
 * Controllers and groups as the lab sets them up, and their clerks. On the network, the controllers come first, then
 * the groups 100, 101 and 102, and then the clients.
 */
export class ShardLab extends ClerkCluster {
  protected readonly clerks: ReadonlyArray<JudgedClerk>
  private readonly ctrlers: ReadonlyArray<JudgedCtrlerClerk>
  /** The address of the first server of a group. */
  private readonly groupsFrom: number

  static serversIn({ groups, clients }: ShardSetup): number {
    return groupSize * (Math.max(...clients) + 1 + groups)
  }

  constructor(setting: Setting, setup: ShardSetup) {
    const { groups, clients, ...rest } = setup
    super(setting, { ...rest, servers: ShardLab.serversIn(setup), clients: clients.length })
    this.groupsFrom = this.servers - groupSize * groups
    for (const i of this.all) this.start(i)
    const { makeShardCtrlerClerk, makeShardKvClerk, scheduler, random } = setting
    const made = clients.map((controller, client) => {
      const ends = this.endsOf(this.addressOf(client))
      const asked = this.peersAt(controller * groupSize, ends)
      const changes = { join: 'function', leave: 'function', move: 'function', query: 'function' } as const
      return {
        ctrler: expectFields(makeShardCtrlerClerk(asked, { scheduler, random }), changes, '`makeShardCtrlerClerk`'),
        clerk: this.checkedClerk(makeShardKvClerk(asked, this.makeEnd(ends), { scheduler, random }), 'makeShardKvClerk'),
      }
    })
    this.ctrlers = made.map(({ ctrler }) => ctrler)
    this.clerks = made.map(({ clerk }) => clerk)
  }

  protected launch(i: number, persister: MemoryPersister): LabKvServer {
    const { startShardCtrler, startShardKv, make, scheduler, random } = this.setting
    const options = { scheduler, random, make: make as unknown as MakeRaft<string> }
    const ends = this.endsOf(i)
    const me = i % groupSize
    const peers = this.peersAt(i - me, ends)
    const isCtrler = i < this.groupsFrom
    const maker = isCtrler ? 'startShardCtrler' : 'startShardKv'
    const start = (): LabKvServer => {
      if (isCtrler) return startShardCtrler(peers, me, persister, options)
      const ctrlers = this.peersAt(0, ends)
      return startShardKv(peers, me, persister, this.maxRaftStateBytes, this.gidOf(i), ctrlers, this.makeEnd(ends), options)
    }
    return expectFields(this.calling(maker, i, start), { receive: 'function', kill: 'function' }, `\`${maker}\``)
  }

  protected override nameOf(i: number): string {
    return `server ${i} (${i < this.groupsFrom ? 'controller' : `group ${this.gidOf(i)}`})`
  }

  private gidOf(i: number): number {
    return firstGid + Math.floor((i - this.groupsFrom) / groupSize)
  }

  protected override get storing(): ReadonlyArray<number> {
    return this.all.slice(this.groupsFrom)
  }

  // The controller.

  *join(client: number, ...gids: ReadonlyArray<number>): Script {
    const groups = Object.fromEntries(gids.map((gid) => [gid, namesOf(gid)]))
    yield* this.change(client, `join ${gids.join(', ')}`, (ctrler) => ctrler.join(groups))
  }

  *leave(client: number, ...gids: ReadonlyArray<number>): Script {
    yield* this.change(client, `leave ${gids.join(', ')}`, (ctrler) => ctrler.leave(gids))
  }

  *move(client: number, shard: number, gid: number): Script {
    yield* this.change(client, `move shard ${shard} to ${gid}`, (ctrler) => ctrler.move(shard, gid))
  }

  /** The configuration with this number; by default the newest. */
  *query(client: number, num = -1): Script<ShardConfig> {
    const config = yield* answerOf(this.ctrlers[client]!.query(num), this.scheduler)
    expectFields(config, { num: 'number' }, '`query`')
    const { shards, groups } = config
    if (!Array.isArray(shards) || shards.length !== shardCount)
      this.fail(`\`shards\` of a configuration is an array with the group of each of the ${shardCount} shards. It was ${kindOf(shards)}`)
    if (kindOf(groups) !== 'an object')
      this.fail(`\`groups\` of a configuration is an object, from the number of a group to its servers. It was ${kindOf(groups)}`)
    this.log(`client ${client} reads configuration ${config.num}: shards ${shards.join(' ')}`)
    return config
  }

  // Groups.

  crashGroup(gid: number): void {
    for (const i of this.serversOf(gid)) this.crash(i)
  }

  startGroup(gid: number): void {
    for (const i of this.serversOf(gid)) this.restart(i)
  }

  restart(i: number): void {
    this.start(i)
    this.connect(i)
  }

  serversOf(gid: number): ReadonlyArray<number> {
    const first = this.groupsFrom + (gid - firstGid) * groupSize
    return this.all.slice(first, first + groupSize)
  }

  /** All that the servers of the groups have saved. */
  get storedBytes(): number {
    return this.storing.map((i) => this.savedBytes(i)).reduce((sum, { state, snapshot }) => sum + state + snapshot, 0)
  }

  private *change(client: number, what: string, act: (ctrler: JudgedCtrlerClerk) => ObservableInput<unknown>): Script {
    this.log(`client ${client} asks: ${what}`)
    yield* answerOf(act(this.ctrlers[client]!), this.scheduler)
    this.log(`client ${client} hears: done`)
  }

  private peersAt(first: number, ends: ReadonlyArray<PeerEnd>): ReadonlyArray<PeerEnd> {
    return ends.slice(first, first + groupSize)
  }

  private makeEnd(ends: ReadonlyArray<PeerEnd>): (name: string) => PeerEnd {
    const addresses = new Map(this.storing.map((i) => [nameIn(this.gidOf(i), i % groupSize), i]))
    return (name) => ends[addresses.get(name) ?? -1] ?? this.fail(`\`makeEnd\` was given ${JSON.stringify(name)}, which is not a server`)
  }
}
