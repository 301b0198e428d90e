/** The fields of a group that `groupRoleOf` reads. */
interface Placement {
  readonly wanted: ReadonlyArray<string>
  readonly leader: string | null
  readonly replicas: Readonly<Record<string, string>>
}

/** `wanted`: its replica is not made yet. `receives`: it gets the log. `leaves`: another machine replaces it. */
export type GroupRole = 'leads' | 'follows' | 'receives' | 'wanted' | 'leaves'

/** The role of a machine in a group; null if it has none. */
export const groupRoleOf = ({ wanted, leader, replicas }: Placement, machine: string): GroupRole | null => {
  const stage = replicas[machine]
  if (stage === undefined) return wanted.includes(machine) ? 'wanted' : null
  if (stage !== 'Member') return 'receives'
  if (leader === machine) return 'leads'
  return wanted.includes(machine) ? 'follows' : 'leaves'
}
