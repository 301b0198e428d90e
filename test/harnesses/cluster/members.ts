import { setTimeout as pause } from 'node:timers/promises'
import type { Ran } from '../../e2e/processes.js'
import type { Servers } from './servers.js'

/** The servers that are to vote, each with the incarnation of its data directory. */
export type Wanted = ReadonlyMap<string, string>

interface Listed {
  readonly id: string
  readonly votes: boolean
  readonly incarnation: string | null
}

/** The arguments of the next `rxraft member` on the way to the wanted members; null if there is nothing left to do. */
export const nextChange = (
  members: ReadonlyArray<Listed>,
  wanted: Wanted,
  placeOf: (id: string) => string,
): ReadonlyArray<string> | null => {
  const lost = members.find(({ id, incarnation }) => wanted.has(id) && incarnation !== null && incarnation !== wanted.get(id))
  if (lost !== undefined) return ['readmit', lost.id]
  const missing = [...wanted.keys()].filter((id) => members.every((member) => member.id !== id))
  if (missing.length > 0) return ['add', ...missing.map(placeOf)]
  const learners = members.filter(({ id, votes }) => wanted.has(id) && !votes).map(({ id }) => id)
  if (learners.length > 0) return ['promote', ...learners]
  const left = members.filter(({ id }) => !wanted.has(id)).map(({ id }) => id)
  return left.length > 0 ? ['remove', ...left] : null
}

/**
 * Asks for changes until the members are as wanted. A command may be refused, or its answer lost, while servers are
 * killed. Then this looks at the members again, as an operator does.
 */
export const changeTo = async (
  servers: Servers,
  ids: ReadonlyArray<string>,
  withinMs: number,
  tell: (line: string) => void,
): Promise<void> => {
  const wanted: Wanted = new Map(await Promise.all(ids.map(async (id) => [id, await servers.incarnationOf(id)] as const)))
  const giveUpAt = performance.now() + withinMs
  while (performance.now() < giveUpAt) {
    const listed = await listOf(servers)
    const next = listed === null || listed.joint ? [] : nextChange(listed.members, wanted, (id) => servers.placeOf(id))
    if (next === null) return
    if (next.length === 0) await pause(100)
    else tell(`member ${next.join(' ')}: ${outcomeOf(await servers.ask('member', ...next))}`)
  }
  throw new Error(`the members are not ${ids.join(', ')} after ${withinMs} ms`)
}

const outcomeOf = ({ code, stderr }: Ran): string => (code === 0 ? 'done' : (stderr.trimEnd().split('\n').at(-1) ?? `exit code ${code}`))

interface Listing {
  readonly members: ReadonlyArray<Listed>
  readonly joint: boolean
}

/** The members, from the first server that tells them. */
const listOf = async (servers: Servers): Promise<Listing | null> => {
  for (const id of servers.ids) {
    const response = await fetch(`${servers.urlOf(id)}/v1/members`, { signal: AbortSignal.timeout(2_000) }).catch(() => null)
    const body = await response?.text().catch(() => null)
    if (response?.ok === true && typeof body === 'string') return JSON.parse(body) as Listing
  }
  return null
}
