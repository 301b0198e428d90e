import { byString } from './order.js'

/** The machines of each group, in the order of the groups. */
export type Placement = ReadonlyArray<ReadonlyArray<string>>

/**
 * Spreads replicas: each group gets `copies` machines, and no machine has two replicas more than another. Moves no more
 * than that needs. A `silent` machine keeps its replicas, and gets one only if no other machine can. It depends on its
 * arguments alone, so every server computes the same.
 *
 * @example
 * spread([['n1'], ['n1'], ['n1']], ['n1', 'n2'], 1) // [['n2'], ['n1'], ['n1']]
 */
export const spread = (
  placement: Placement,
  machines: ReadonlyArray<string>,
  copies: number,
  silent: ReadonlyArray<string> = [],
): Placement => {
  const load = new Load(machines)
  const groups = placement.map((on) => on.filter((machine) => load.has(machine)))
  for (const machine of groups.flat()) load.add(machine, 1)
  const replace = (on: string[], from: string | null, to: string | null): void => {
    if (from !== null) {
      on.splice(on.indexOf(from), 1)
      load.add(from, -1)
    }
    if (to !== null) {
      on.push(to)
      load.add(to, 1)
    }
  }

  for (const on of groups) while (on.length > copies) replace(on, load.most(on), null)
  for (const on of groups)
    while (on.length < Math.min(copies, machines.length)) replace(on, null, load.least(preferring(load.without(on), silent)))
  const answering = preferring(machines, silent)
  while (load.range(answering) > 1) {
    const [from, to] = [load.most(answering), load.least(answering)]
    // There is such a group: `from` has more groups than `to`.
    replace(
      groups.find((on) => on.includes(from) && !on.includes(to))!,
      from,
      to,
    )
  }
  return groups.map((on) => on.sort(byString))
}

/** Those of `machines` that are not `silent`; all if there is none. */
export const preferring = (machines: ReadonlyArray<string>, silent: ReadonlyArray<string>): ReadonlyArray<string> => {
  const answering = machines.filter((machine) => !silent.includes(machine))
  return answering.length === 0 ? machines : answering
}

/**
 * Chooses a leader for each group among its machines, so that each machine leads about as many. Keeps the former ones
 * where it can.
 *
 * @example
 * spreadLeaders([['n1', 'n2'], ['n1', 'n2']], ['n1', 'n1']) // ['n2', 'n1']
 */
export const spreadLeaders = (placement: Placement, former: ReadonlyArray<string>): ReadonlyArray<string> => {
  const load = new Load(placement.flat())
  const leaders = placement.map((on, i) => (on.includes(former[i]!) ? former[i]! : null))
  for (const leader of leaders) if (leader !== null) load.add(leader, 1)
  return leaders.map((leader, i) => {
    const least = load.least(placement[i]!)
    if (leader !== null && load.of(leader) - load.of(least) <= 1) return leader
    if (leader !== null) load.add(leader, -1)
    load.add(least, 1)
    return least
  })
}

/** The load of each machine. Among equal loads, the first name counts as the lowest and the last as the highest. */
class Load {
  private readonly loads: Map<string, number>

  constructor(machines: ReadonlyArray<string>) {
    this.loads = new Map([...machines].sort(byString).map((machine) => [machine, 0]))
  }

  /** How many more the busiest has than the idlest. */
  range(among: ReadonlyArray<string>): number {
    const loads = among.map((machine) => this.of(machine))
    return loads.length === 0 ? 0 : Math.max(...loads) - Math.min(...loads)
  }

  has(machine: string): boolean {
    return this.loads.has(machine)
  }

  of(machine: string): number {
    return this.loads.get(machine)!
  }

  add(machine: string, change: number): void {
    this.loads.set(machine, this.of(machine) + change)
  }

  without(machines: ReadonlyArray<string>): ReadonlyArray<string> {
    return [...this.loads.keys()].filter((machine) => !machines.includes(machine))
  }

  least(among: ReadonlyArray<string>): string {
    return [...among].sort((a, b) => this.of(a) - this.of(b) || byString(a, b))[0]!
  }

  most(among: ReadonlyArray<string>): string {
    return [...among].sort((a, b) => this.of(b) - this.of(a) || byString(b, a))[0]!
  }
}
