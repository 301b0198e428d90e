import { members, voterSets } from '../../src/raft/state/configuration.js'
import type { Holdings } from '../../streams/storage/disk/holdings.js'
import type { Details } from '../outcome.js'
import { count, size } from './format.js'

/** The voters in the latest configuration that a directory knows. */
export const votersIn = ({ configuration }: Holdings): ReadonlyArray<string> => {
  const voters = new Set(voterSets(configuration).flat())
  return members(configuration).filter((id) => voters.has(id))
}

/** A data directory in one sentence. */
export const directoryText = (directory: string, holdings: Holdings): string => {
  const { id, clusterId, lastIndex, lastTerm, bytes } = holdings
  const voters = votersIn(holdings)
  const of = voters.length === 0 ? '' : `, whose voters are ${listed(voters)}`
  return `${directory} is ${id} of ${clusterId}${of}. It ends with entry ${count(lastIndex)} of term ${count(lastTerm)}, and holds ${size(bytes)}.`
}

/** A group of a sharded store, beside group 0. */
export const groupText = (holdings: Holdings): string => {
  const { group = 0, lastIndex, lastTerm, bytes } = holdings
  return `Group ${group} has the voters ${listed(votersIn(holdings))}, ends with entry ${count(lastIndex)} of term ${count(lastTerm)}, and holds ${size(bytes)}.`
}

/** The same for `--json`. */
export const directoryDetails = (holdings: Holdings): Details => {
  const { id, clusterId, incarnation, lastIndex, lastTerm, commitIndex, bytes } = holdings
  return { id, cluster: clusterId, incarnation, voters: votersIn(holdings), lastIndex, lastTerm, commitIndex, bytes }
}

/** `n1`, `n1 and n2`, `n1, n2 and n3`. */
export const listed = (names: ReadonlyArray<string>, and = 'and'): string =>
  names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} ${and} ${names.at(-1) ?? ''}`
