import { oneOf, some, whole } from '../random.js'
import { type Fault, grown, type Target, type TargetMachine } from './fault.js'

const namesOf = (servers: ReadonlyArray<TargetMachine>): string => servers.map(({ id }) => id).join(' ')

/** A fault of every link, such as loss. Only one of each kind is active at a time. */
const everywhere =
  (kind: 'loss' | 'duplication' | 'reordering', count: 'lost' | 'duplicated' | 'reordered'): Fault<Target>['begin'] =>
  ({ network, claim }, random) => {
    const release = claim(kind)
    if (release === null) return null
    const probability = oneOf(random, [0.02, 0.1, 0.3, 0.6])
    network.setFaults({ [kind]: probability })
    return {
      what: `${kind} of ${probability * 100} %`,
      hadEffect: grown(() => network.stats[count]),
      end: () => {
        network.setFaults({ [kind]: 0 })
        release()
      },
    }
  }

const delay: Fault<Target>['begin'] = ({ network, claim, conditions }, random) => {
  const release = claim('delay')
  if (release === null) return null
  const min = whole(random, { min: 10, max: 100 })
  const delayMs = { min, max: min + whole(random, { min: 0, max: 200 }) }
  network.setFaults({ delayMs })
  return {
    what: `messages take ${delayMs.min} to ${delayMs.max} ms`,
    hadEffect: grown(() => network.stats.sent),
    end: () => {
      network.setFaults({ delayMs: conditions.calmDelayMs })
      release()
    },
  }
}

/** Links that pass nothing. Only one partition is active at a time, so every stopped message belongs to it. */
const partition =
  (
    cuts: (
      cluster: Target,
      random: () => number,
    ) => { readonly what: string; readonly cut: ReadonlyArray<readonly [TargetMachine, TargetMachine]> } | null,
  ): Fault<Target>['begin'] =>
  (cluster, random) => {
    const release = cluster.claim('partition')
    if (release === null) return null
    const chosen = cuts(cluster, random)
    if (chosen === null) {
      release()
      return null
    }
    const { network, conditions } = cluster
    for (const [from, to] of chosen.cut) network.cutOneWay(from.id, to.id)
    // A firewall that refuses calls makes each side believe that the other's process has ended.
    const rejects = conditions.tellsEnds && random() < 0.5
    if (rejects) for (const [a, b] of chosen.cut) if (chosen.cut.some(([from, to]) => from === b && to === a)) network.reject(a.id, b.id)
    return {
      what: rejects ? `${chosen.what}, and calls are refused` : chosen.what,
      hadEffect: grown(() => network.stats.cut),
      end: () => {
        for (const [from, to] of chosen.cut) network.mend(from.id, to.id)
        release()
      },
    }
  }

const bothWays = (a: TargetMachine, b: TargetMachine): ReadonlyArray<readonly [TargetMachine, TargetMachine]> => [
  [a, b],
  [b, a],
]

/** Nothing passes between the groups. */
const apart = (some: ReadonlyArray<TargetMachine>, others: ReadonlyArray<TargetMachine>) =>
  some.flatMap((a) => others.flatMap((b) => bothWays(a, b)))

const without = (servers: ReadonlyArray<TargetMachine>, gone: ReadonlyArray<TargetMachine>): ReadonlyArray<TargetMachine> =>
  servers.filter((server) => !gone.includes(server))

const isolate = partition(({ servers }, random) => {
  const one = oneOf(random, servers)
  return { what: `${one.id} alone`, cut: apart([one], without(servers, [one])) }
})

/** Separates a minority, with or without the leader. */
const minority = (withLeader: boolean): Fault<Target>['begin'] =>
  partition((cluster, random) => {
    const { servers } = cluster
    const leader = cluster.leader()
    if (leader === null) return null
    const size = whole(random, { min: 1, max: (servers.length - 1) >> 1 })
    const followers = without(servers, [leader])
    const few = withLeader ? [leader, ...some(random, followers, size - 1)] : some(random, followers, size)
    return {
      what: `${namesOf(few)} apart, ${withLeader ? 'the leader among them' : `${leader.id} leads the others`}`,
      cut: apart(few, without(servers, few)),
    }
  })

/** If there is a leader, it is at one of the ends, because two followers send each other nothing. */
const oneWay = partition((cluster, random) => {
  const { servers } = cluster
  const one = oneOf(random, servers)
  const chosen = some(random, without(servers, [one]), whole(random, { min: 1, max: servers.length - 1 }))
  const leader = cluster.leader()
  const others = leader === null || leader === one || chosen.includes(leader) ? chosen : [...chosen, leader]
  const deaf = random() < 0.5
  return {
    what: deaf ? `${one.id} does not hear ${namesOf(others)}` : `${one.id} is not heard by ${namesOf(others)}`,
    cut: others.map((other) => (deaf ? [other, one] : [one, other])),
  }
})

/** Two halves that can reach each other only through one server. */
const bridge = partition(({ servers }, random) => {
  const [middle, ...others] = some(random, servers, servers.length)
  const half = others.length >> 1
  const [left, right] = [others.slice(0, half), others.slice(half)]
  return { what: `${namesOf(left)} and ${namesOf(right)} see each other only through ${middle!.id}`, cut: apart(left, right) }
})

/** Each server reaches a majority, and no two servers reach the same one. With three servers, each would reach all. */
const majorityRing = partition(({ servers }, random) => {
  if (servers.length < 5) return null
  const ring = some(random, servers, servers.length)
  const reach = (servers.length - 1) >> 2
  const cut = ring.flatMap((a, i) =>
    ring.flatMap((b, j) => {
      const distance = Math.min(Math.abs(i - j), ring.length - Math.abs(i - j))
      return distance > Math.max(1, reach) ? [[a, b] as const] : []
    }),
  )
  return { what: `a ring: ${namesOf(ring)}`, cut }
})

/**
 * One server reaches all, and the others reach only that one. With five servers or more, no other server reaches a
 * quorum.
 */
const quorumHub = partition(({ servers }, random) => {
  const [hub, ...others] = some(random, servers, servers.length)
  const cut = others.flatMap((one, i) => others.slice(i + 1).flatMap((other) => bothWays(one, other)))
  return { what: `${namesOf(others)} see only ${hub!.id}`, cut }
})

/** If there is a leader, it is to it or from it, because two followers send each other hardly anything. */
const slowLink: Fault<Target>['begin'] = (cluster, random) => {
  const { network, servers } = cluster
  const release = cluster.claim('slowLink')
  if (release === null) return null
  const one = cluster.leader() ?? oneOf(random, servers)
  const other = oneOf(random, without(servers, [one]))
  const [from, to] = some(random, [one, other], 2)
  const min = whole(random, { min: 20, max: 400 })
  network.slow(from!.id, to!.id, { min, max: min + whole(random, { min: 0, max: 200 }) })
  return {
    what: `${from!.id} → ${to!.id} takes ${min} ms more`,
    hadEffect: grown(() => network.stats.slowed),
    end: () => {
      network.slow(from!.id, to!.id, null)
      release()
    },
  }
}

/** Every connection of one server breaks. */
const reset: Fault<Target>['begin'] = ({ network, servers, observer }, random) => {
  const one = oneOf(random, servers)
  const hadEffect = grown(() => observer.unreachable)
  for (const other of without(servers, [one])) network.reset(one.id, other.id)
  return { what: `connections of ${one.id} are reset`, hadEffect, end: () => undefined }
}

const partitionMs = { min: 200, max: 6_000 }
const noiseMs = { min: 500, max: 8_000 }

export const networkFaults = {
  drop: { weight: 3, forMs: noiseMs, begin: everywhere('loss', 'lost') },
  duplicate: { weight: 3, forMs: noiseMs, begin: everywhere('duplication', 'duplicated') },
  reorder: { weight: 3, forMs: noiseMs, begin: everywhere('reordering', 'reordered') },
  delay: { weight: 3, forMs: noiseMs, begin: delay },
  isolate: { weight: 3, forMs: partitionMs, begin: isolate },
  oneWayCut: { weight: 3, forMs: partitionMs, begin: oneWay },
  bridge: { weight: 2, forMs: partitionMs, begin: bridge },
  majorityRing: { weight: 2, forMs: partitionMs, begin: majorityRing },
  quorumHub: { weight: 2, forMs: partitionMs, begin: quorumHub },
  leaderInMinority: { weight: 4, forMs: partitionMs, begin: minority(true) },
  leaderInMajority: { weight: 3, forMs: partitionMs, begin: minority(false) },
  slowLink: { weight: 2, forMs: noiseMs, begin: slowLink },
  reset: { weight: 3, forMs: { min: 50, max: 200 }, begin: reset },
} satisfies Readonly<Record<string, Fault>>
