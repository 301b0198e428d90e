import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { either } from 'fp-ts'
import * as t from 'io-ts'
import { isMachineName } from '../../src/products/kv/shards/checks.js'
import { groupRoleOf } from '../../src/products/kv/shards/groupRole.js'
import type { ShardStep } from '../../src/products/kv/shards/steps.js'
import { Problem } from '../../streams/products/kv/json/problem.js'
import { Shards } from '../../streams/products/kv/json/shards.js'
import { unknownAction } from '../client/actions.js'
import { asking, failed } from '../client/asking.js'
import { Waits } from '../client/waits.js'
import { decoded } from '../client/memberLines.js'
import { asMember, peer, peerNotation } from '../config/peer.js'
import type { Command, CommandCall } from '../command.js'
import { done, type CliOutcome, usage } from '../outcome.js'
import { print } from '../print.js'
import { columns } from '../view/columns.js'
import { printable } from '../../streams/base/text/printable.js'
import { stepText } from '../view/stepText.js'

const path = '/v1/shards'
const shownBy = 'rxraft shards'
const lookMs = 10_000
/** A replica may have to receive a long log. */
const changeMs = 600_000

const actions = ['divide', 'call-off', 'move', 'join', 'drain', 'leave', 'recover'] as const
type Action = (typeof actions)[number]

/** `rxraft shards`: where the groups of a sharded store are, and the actions that move them. */
export const shards: Command = (call) => {
  const [action, name, ...rest] = call.args
  if (action === undefined) return look(call).then(unlessUnsharded)
  if (!isAction(action)) return Promise.resolve(unknownAction('shards', action, actions))
  const asked = name === undefined || rest.length > 0 ? either.left(needs[action]) : actionOf(action, name, call)
  return either.isLeft(asked) ? Promise.resolve(usage('Usage', asked.left)) : act(call, action, asked.right).then(unlessUnsharded)
}

const unlessUnsharded = (outcome: CliOutcome): CliOutcome =>
  outcome._tag === 'Refused' && outcome.reason === 'NoSuchPath'
    ? { ...outcome, message: 'This store has no shards. Start each of its servers again with --shards PREFIX (docs/kv/shards.md).' }
    : outcome

const isAction = (action: string): action is Action => actions.some((one) => one === action)

const needs: Readonly<Record<Action, string>> = {
  divide: 'shards divide takes the beginning of keys: rxraft shards divide /users/',
  'call-off': 'shards call-off takes the prefix that is being divided: rxraft shards call-off /users/',
  move: 'shards move takes a group and a server: rxraft shards move 2 --to n4',
  join: `shards join takes a server as ${peerNotation}, or the name of one that was drained`,
  drain: 'shards drain takes the name of a server',
  leave: 'shards leave takes the name of a server',
  recover: 'shards recover takes a group: rxraft shards recover 2',
}

const actionOf = (action: Action, name: string, { options: { to, from, force } }: CommandCall): either.Either<string, unknown> => {
  if (to !== undefined && action !== 'move') return either.left('--to goes with move')
  if (from !== undefined && action !== 'move' && action !== 'recover') return either.left('--from goes with move and recover')
  if (force === true && !['drain', 'leave', 'recover'].includes(action)) return either.left('--force goes with drain, leave and recover')
  const forced = force === true && { force }
  if (action === 'join') return joining(name)
  if (action === 'call-off') return either.right({ callOff: name })
  if (action !== 'move' && action !== 'recover') return either.right({ [action]: name, ...forced })
  if (!/^\d{1,10}$/.test(name) || (action === 'move' && typeof to !== 'string')) return either.left(needs[action])
  return either.right({ [action]: { group: Number(name), to, from }, ...forced })
}

/** A name, or a name with its addresses. */
const joining = (name: string): either.Either<string, unknown> => {
  const found = peer(name)
  if (found !== null) return either.right({ join: asMember(found) })
  return isMachineName(name) ? either.right({ join: name }) : either.left(`${needs.join}, not ${JSON.stringify(name)}`)
}

const look = ({ settings }: CommandCall): Promise<CliOutcome> => {
  const request = { method: 'GET', path, headers: {}, body: new Uint8Array(0), shownBy: null }
  return asking(settings, request, settings.timeoutMs ?? lookMs, async (body) => {
    const seen = decoded(Shards, await text(body))
    return seen === null ? failed(null, null) : done(seen, table(seen))
  })
}

const table = ({ machines, groups }: Shards): string => {
  const names = Object.keys(machines)
  const titles = names.map((name) => {
    const { isDrained, isLost, isSilent } = machines[name]!
    return `${name}${isLost === true ? ' (lost)' : isSilent === true ? ' (silent)' : isDrained ? ' (drained)' : ''}`
  })
  return columns([
    ['GROUP', 'KEYS', ...titles],
    ...groups.map((group) => [
      String(group.group),
      `${group.prefix === '' ? 'all others' : group.prefix}${group.keys === 'Held' ? '' : ' (waits)'}`,
      ...names.map((name) => groupRoleOf(group, name) ?? ''),
    ]),
  ])
}

const act = async ({ settings, json, io }: CommandCall, action: Action, asked: unknown): Promise<CliOutcome> => {
  const headers = { 'content-type': 'application/json' }
  const request = { method: 'POST', path, headers, body: Buffer.from(JSON.stringify(asked)), shownBy }
  const waits = new Waits()
  const report = (step: ShardStep | string): Promise<void> => {
    if (typeof step !== 'string') waits.see(step)
    return print(json ? io.stderr : io.stdout, `${printable(typeof step === 'string' ? step : stepText(step))}\n`)
  }
  const outcome = waits.explain(await asking(settings, request, settings.timeoutMs ?? changeMs, (body) => follow(body, report)))
  return outcome._tag === 'Done' && action === 'recover' ? done(outcome.details, `${afterRecovery}\ndone\n`) : outcome
}

const afterRecovery = 'WRITES MAY BE LOST: those that only the other replicas had. Remove each lost machine with `rxraft shards leave`.'

const Step = t.union([
  t.type({ _tag: t.keyof({ Wanted: null, Ready: null, Member: null, Left: null }), group: t.number, machine: t.string }),
  t.type({ _tag: t.keyof({ Given: null, Held: null, Deleted: null }), group: t.number }),
  t.type({ _tag: t.literal('Copying'), group: t.number, keys: t.number, of: t.number }),
  t.type({ _tag: t.literal('Waiting'), group: t.number, reason: t.string }),
])

/** An empty line is a keep-alive. A step that only a newer release knows is reported as its line. */
const follow = async (body: Readable, report: (step: ShardStep | string) => Promise<void>): Promise<CliOutcome> => {
  for await (const line of createInterface({ input: body })) {
    if (line === '') continue
    const step = decoded(t.UnknownRecord, line)
    const warning = step?.['warning']
    if (step?.['done'] === true)
      return typeof warning === 'string' ? done({ warning }, `${printable(warning)}\ndone\n`) : done({}, 'done\n')
    if (typeof step?.['_tag'] !== 'string') return failed(shownBy, decoded(Problem, line))
    await report(decoded(Step, line) ?? line)
  }
  return failed(shownBy, null)
}
