import { map, type Observable } from 'rxjs'
import type { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import type { ApplyMsg, StateMachine } from '../../streams/stateMachine/stateMachine.js'
import { utf8 } from '../../streams/wire/codec.js'
import { createWiredRaft, type Raft } from '../../streams/server/createRaft.js'
import type { MemoryNetworkOptions } from '../../streams/network/memory/options.js'
import type { RaftOptions } from '../../streams/server/options/options.js'
import type { Wiring } from '../../streams/server/contract/wiring.js'
import type { ProposalProgress } from '../../streams/sinks/proposal.js'
import { memoryStorage, type MemoryStorage, type MemoryStorageOptions } from '../../streams/storage/memory/memoryStorage.js'
import { seededRandom, virtualTime } from '../virtualTime.js'
import { progressOf } from '../progress.js'

export type Options = RaftOptions<string, string>
export type Server = Raft<string, string>

/** Answers each command with the command in capitals. */
export const shouting: StateMachine<string, string> = (apply$, snapshot) => {
  void snapshot?.data // It has no state, and its server stops unless it reads that.
  return apply$.pipe(
    map(({ index, command }: ApplyMsg<string>) => ({
      index,
      result: command.toUpperCase(),
    })),
  )
}

/** The scheduler and the disk of a server in a test. */
export interface Given {
  readonly scheduler: VirtualScheduler
  readonly disk: MemoryStorage
}

export interface ClusterOptions {
  readonly ids?: ReadonlyArray<string>
  readonly seed?: number
  readonly network?: MemoryNetworkOptions
  readonly storage?: MemoryStorageOptions
  /** Options that differ from the defaults of the tests. A function gets the scheduler and the disk. */
  readonly server?: Partial<Options> | ((given: Given) => Partial<Options>)
  /** By default a snapshot does not wait, so that a few commands cause one. */
  readonly wiring?: Wiring
}

/** Servers with their network and disks in memory and in virtual time, not started. */
export const cluster = ({
  ids = ['n1', 'n2', 'n3'],
  seed = 1,
  network: faults,
  storage: disk,
  server: different,
  wiring: shared = {},
}: ClusterOptions = {}) => {
  const { scheduler, random, network, run } = virtualTime(seededRandom(seed), { delayMs: { min: 1, max: 5 }, ...faults })
  const disks = new Map<string, MemoryStorage>(ids.map((id) => [id, memoryStorage(ids, { scheduler, random, ...disk })]))
  const create = (id: string, options: Partial<Options> = {}, wiring = shared): Server => {
    const disk = disks.get(id)!
    return createWiredRaft<string, string>(
      {
        id,
        network: network.join(id),
        storage: disk,
        stateMachine: shouting,
        codec: utf8,
        scheduler,
        random,
        ...(typeof different === 'function' ? different({ scheduler, disk }) : different),
        ...options,
      },
      { compactsAtOnce: true, ...wiring },
    )
  }
  const servers = ids.map((id) => create(id))
  return {
    scheduler,
    network,
    disks,
    servers,
    create,
    run,
    /** Starts all, and runs until one of them leads. */
    elect: (): { readonly leader: Server; readonly followers: ReadonlyArray<Server> } => {
      for (const server of servers) server.start()
      run(2_000)
      const leader = leading(servers)
      return { leader, followers: servers.filter((server) => server !== leader) }
    },
  }
}

/** A cluster of one, which leads. */
export const alone = (options: Omit<ClusterOptions, 'ids'> = {}) => {
  const { servers, disks, ...rest } = cluster({ ...options, ids: ['n1'] })
  const server = servers[0]!
  return {
    ...rest,
    server,
    disk: disks.get('n1')!,
    lead: () => {
      server.start()
      rest.run(1_000)
      return server
    },
  }
}

/** The present value of a stream that replays. */
export const now = <T>(stream$: Observable<T>): T | undefined => {
  let value: T | undefined
  progressOf(stream$)
    .subscribe((next) => {
      value = next
    })
    .unsubscribe()
  return value
}

/** The leader in the latest term among `servers`. */
export const leading = (servers: ReadonlyArray<Server>): Server => {
  const leaders = servers.filter(({ role$ }) => now(role$) === 'Leader')
  const [latest] = leaders.sort((a, b) => now(b.state$)!.currentTerm - now(a.state$)!.currentTerm)
  if (latest === undefined) throw new Error('no server leads')
  return latest
}

/** Everything that a stream emits from now on, then `|` if it completes or `#` if it fails. */
export const seen = <T, S = T>(stream$: Observable<T>, print: (value: T) => S = (value) => value as unknown as S): (S | '|' | '#')[] => {
  const values: (S | '|' | '#')[] = []
  progressOf(stream$).subscribe({
    next: (value) => values.push(print(value)),
    error: () => values.push('#'),
    complete: () => values.push('|'),
  })
  return values
}

export const story = (proposal$: Observable<ProposalProgress<string>>): string[] =>
  seen(proposal$, (event) => {
    switch (event._tag) {
      case 'Applied':
        return `Applied ${event.index} ${event.result}`
      case 'Appended':
      case 'Committed':
      case 'Indeterminate':
        return `${event._tag} ${event.index}`
      case 'NotLeader':
        return `NotLeader ${event.leader}`
      case 'Overloaded':
        return `Overloaded ${event.limit}`
      case 'Transferring':
        return `Transferring ${event.to}`
      case 'Stopped':
        return 'Stopped'
    }
  })
