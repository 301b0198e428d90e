import { either } from 'fp-ts'
import type { Shards } from '../../streams/products/kv/json/shards.js'
import type { Settings } from '../config/settings.js'
import { done, type CliOutcome } from '../outcome.js'
import { listed } from '../view/directory.js'
import { printable } from '../../streams/base/text/printable.js'
import { connecting } from './connecting.js'
import { ask } from './status.js'
import { endpointsOf } from './withClient.js'

export type ShardGroup = Shards['groups'][number]

const answerMs = 2_000

/**
 * The groups that serve keys; none if the store has no shards, or if the settings name a group. Null: no server
 * answers.
 */
export const groupsAt = async (settings: Settings): Promise<ReadonlyArray<ShardGroup> | null> => {
  if (settings.group !== undefined) return []
  return connecting(settings, async (connector) => {
    const asked = endpointsOf(settings).map(async (endpoint) => {
      const { answer } = await ask(connector, endpoint, Math.min(answerMs, settings.timeoutMs ?? answerMs))
      return either.isRight(answer) ? answer.right.status : null
    })
    const answering = asked.map(async (status) => (await status) ?? Promise.reject(new Error('no answer')))
    const first = await Promise.any(answering).catch(() => null)
    if (first?.shards === undefined) return first && []
    // A machine that was cut off has an old map.
    const maps = (await Promise.all(asked)).flatMap((status) => status?.shards ?? [])
    return maps.sort((a, b) => b.epoch - a.epoch)[0]!.groups.filter(({ keys }) => keys !== 'Wanted')
  })
}

/** The keys of a group, for people. */
export const keysText = ({ prefix }: { readonly prefix: string }): string => prefix || 'all others'

/** The groups that are asked at the same time. */
const atOnce = 16

/**
 * Does `work` in each group of a sharded store, also if one of them fails. A store without shards is its only group.
 * The details are those of group 0, and `groups` has those of all.
 */
export const inEachGroup = async (settings: Settings, work: (settings: Settings) => Promise<CliOutcome>): Promise<CliOutcome> => {
  const found = await groupsAt(settings)
  // The work waits for servers that are starting.
  const alone = found === null || found.length === 0 ? await work(settings) : null
  const groups = found ?? (alone?._tag === 'Done' ? await groupsAt(settings) : null) ?? []
  if (alone !== null && groups.length === 0) return alone
  const ends: Array<ShardGroup & { readonly outcome: CliOutcome }> = []
  for (let i = 0; i < groups.length; i += atOnce) {
    const some = groups.slice(i, i + atOnce).map(async (one) => ({ ...one, outcome: await work({ ...settings, group: one.group }) }))
    ends.push(...(await Promise.all(some)))
  }
  const made = ends.flatMap(({ outcome, ...one }) => (outcome._tag === 'Done' ? [{ ...one, ...outcome }] : []))
  const details = { ...made[0]?.details, groups: made.map(({ group, prefix, details: own }) => ({ group, prefix, ...own })) }
  const failures = ends.flatMap(({ outcome, group }) => (outcome._tag === 'Done' ? [] : [{ group, outcome }]))
  const [failure] = failures
  if (failure === undefined)
    return done(details, made.map((one) => `group ${one.group} (${printable(keysText(one))})\n${String(one.text)}`).join('\n'))
  const others = made.length === 0 ? '' : ' It was done in all other groups.'
  return {
    ...failure.outcome,
    details,
    message: `Group ${listed(failures.map(({ group }) => String(group)))}: ${failure.outcome.message}${others}`,
  }
}
