import * as fc from 'fast-check'
import { either } from 'fp-ts'
import { BehaviorSubject, lastValueFrom, Subject } from 'rxjs'
import { type Configuration, votersOnly, withIncarnations } from '../../../../src/raft/state/configuration.js'
import { nodeId } from '../../../../src/raft/ids.js'
import { Counts } from '../../../../streams/network/tcp/counts.js'
import { frameHeaderBytes } from '../../../../streams/network/tcp/frame.js'
import { type Greeting, greetingTo, helloFrame, checkGreeting, readGreeting } from '../../../../streams/network/tcp/greeting.js'
import { unknownUser } from '../../../../streams/network/network.js'
import { settingsFor, tcpSettings } from '../../../../streams/network/tcp/options.js'
import { TcpSession } from '../../../../streams/network/tcp/session.js'
import { bootstrap } from '../../../../streams/storage/disk/bootstrap.js'
import { readIdentity } from '../../../../streams/storage/disk/identity.js'
import { simulatedPath } from '../../../../streams/storage/simulated/simulatedFiles.js'
import { ForgetfulDisk } from '../../../storage/disk/powerLoss.js'
import { findings, type Scenario, spread } from './scenario.js'

const ids = ['n1', 'n2', 'n3'] as const
type Id = (typeof ids)[number]
const clusterId = 'test'
const nobodyNamed = votersOnly(ids.map(nodeId))

/** A run of a server. */
interface Running {
  readonly session: TcpSession
  readonly disk: ForgetfulDisk
  readonly configuration$: BehaviorSubject<Configuration>
  /** For comparison: the disk that this run has reached at the address of each name. */
  readonly reached: Map<Id, ForgetfulDisk>
}

const history = fc.array(
  fc.record({
    what: fc.constantFrom('call', 'call', 'call', 'first leader', 'restart', 'empty disk', 'former disk', 'stranger'),
    who: fc.constantFrom(...ids),
    whom: fc.constantFrom(...ids),
    n: fc.nat(11),
  }),
  { minLength: 15, maxLength: 40, size: 'max' },
)

/** Mistakes in a greeting. Each makes the other end refuse the caller. */
const wrong: ReadonlyArray<Partial<Greeting>> = [
  { clusterId: 'shop' },
  { to: 'n9' },
  { rxraft: 9_999, oldest: 9_998 },
  { constants: { maxFrameBytes: 5 } },
]

/**
 * Servers call each other, stop, and come back: with their disk, with an empty one, or with an older one. Strangers use
 * their names. At some time a first leader records the names of all disks, and each disk keeps that. From then on every
 * disk is accepted, but only the recorded one counts: another one has forgotten its votes. Before that, the name
 * belongs to the disk that answers at its address, and any other is refused.
 */
export const incarnations: Scenario = {
  name: 'incarnations',
  checks: ['let in', 'turned away', 'counted'],
  run: async (seed) => {
    const [moves = []] = await fc.sample(history, { numRuns: 1, seed: spread(seed) })
    const { say, violations } = findings()
    const disks = new Map<Id, ForgetfulDisk[]>(ids.map((id) => [id, []]))
    const running = new Map<Id, Running>()
    /** The contents of each disk's log: empty, or the disk that belongs to each name. */
    const named = new Map<ForgetfulDisk, { readonly configuration: Configuration; readonly disks: ReadonlyMap<Id, ForgetfulDisk> }>()

    const start = async (id: Id, disk: ForgetfulDisk): Promise<void> => {
      const { incarnation } = await lastValueFrom(readIdentity(simulatedPath, disk.fileSystem))
      const address = { host: 'localhost', port: 1 }
      const peers = Object.fromEntries(ids.map((peer) => [peer, address]))
      const session = new TcpSession(
        settingsFor(unknownUser, tcpSettings({ id, clusterId, incarnation, listen: address, peers })),
        new Counts(),
      )
      const configuration$ = new BehaviorSubject(named.get(disk)?.configuration ?? nobodyNamed)
      session.join(0, { incarnation: null, configuration$ }, new Subject())
      running.set(id, { session, disk, configuration$, reached: new Map() })
    }
    const startAnew = async (id: Id): Promise<void> => {
      const disk = new ForgetfulDisk()
      await lastValueFrom(bootstrap(simulatedPath, { id, clusterId, configuration: nobodyNamed }, disk.fileSystem))
      disks.get(id)!.push(disk)
      await start(id, disk)
    }

    /** Elects the first leader, once, with all servers. */
    const nameAll = (): void => {
      if (named.size > 0) return
      const now = [...running].map(([id, { session, disk }]) => ({ id, disk, incarnation: session.settings.incarnation }))
      const configuration = withIncarnations(
        nobodyNamed,
        now.map(({ id, incarnation }) => ({ id: nodeId(id), incarnation })),
      )
      for (const { disk } of now) named.set(disk, { configuration, disks: new Map(now.map((it) => [it.id, it.disk])) })
      for (const { configuration$ } of running.values()) configuration$.next(configuration)
    }

    /** True if `host` has no rejection to `guest`, which sends `lies` in its greeting. */
    const accepts = (host: Id, guest: Id, lies: Partial<Greeting>, isCalled: boolean): boolean => {
      const [here, there] = [running.get(host)!, running.get(guest)!]
      const { session } = here
      const hello = helloFrame({ ...greetingTo(nodeId(host), there.session.settings), ...lies }).subarray(frameHeaderBytes)
      const greeting = readGreeting(hello, session.settings)
      const { settings, directories } = session
      const { incarnation } = there.session.settings
      // While no disk is recorded, a caller is compared with the disk that was reached. A disk that answers at the
      // address of the name may be new.
      const other = isCalled ? directories.rejection(nodeId(guest), incarnation) : null
      const refusal = either.isLeft(greeting) ? greeting.left : (checkGreeting(greeting.right, settings) ?? other)
      const belongs = named.get(here.disk)?.disks.get(guest)
      const expected = belongs === undefined && isCalled ? here.reached.get(guest) : undefined
      const mayEnter = Object.keys(lies).length === 0 && (expected === undefined || expected === there.disk)
      if (refusal === null && !mayEnter) say('let in', `${host} lets in ${guest}, with ${expected === undefined ? 'lies' : 'another disk'}`)
      if (refusal !== null && mayEnter) say('turned away', `${host} turns away ${guest}: ${refusal.reason}`)
      const counts = !directories.isOther(nodeId(guest), { incarnation, run: null })
      if (counts !== (belongs === undefined || belongs === there.disk)) say('counted', `${host} ${counts ? 'counts' : 'ignores'} ${guest}`)
      return refusal === null
    }

    /** `who` calls the address of `whom`. */
    const call = (who: Id, whom: Id): void => {
      if (!accepts(whom, who, {}, true) || !accepts(who, whom, {}, false)) return
      const [here, there] = [running.get(who)!, running.get(whom)!]
      here.reached.set(whom, there.disk)
      here.session.directories.reached(nodeId(whom), there.session.settings.incarnation)
    }

    try {
      for (const id of ids) await startAnew(id)
      for (const { what, who, whom, n } of moves) {
        const had = disks.get(who)!
        if (what === 'restart') await start(who, running.get(who)!.disk)
        else if (what === 'first leader') nameAll()
        else if (what === 'empty disk') await startAnew(who)
        else if (what === 'former disk') await start(who, had[n % had.length]!)
        else if (who === whom) continue
        else if (what === 'stranger') accepts(whom, who, wrong[n % wrong.length]!, true)
        else call(who, whom)
      }
    } catch (error) {
      say('turned away', (error as Error).message)
    }
    return violations()
  },
}
