import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { either } from 'fp-ts'
import * as t from 'io-ts'
import { isMachineName } from '../../src/shards/checks.js'
import { standingOf } from '../../src/shards/standing.js'
import type { ShardStep } from '../../src/shards/steps.js'
import { Problem } from '../../streams/kv/json/problem.js'
import { Shards } from '../../streams/kv/json/shards.js'
import { asking, failed } from '../client/asking.js'
import { decoded } from '../client/memberLines.js'
import { asMember, peer, peerNotation } from '../config/peer.js'
import type { Command, CommandCall } from '../command.js'
import { done, type Outcome, usage } from '../outcome.js'
import { print } from '../print.js'
import { columns } from '../view/columns.js'
import { stepText } from '../view/stepText.js'

const path = '/v1/shards'
const shownBy = 'rxraft shards'
const lookMs = 10_000
/** A replica may have to receive a long log. */
const changeMs = 600_000

const actions = ['divide', 'move', 'join', 'drain', 'leave'] as const
type Action = (typeof actions)[number]

/** `rxraft shards`: where the groups of a sharded store are, and the actions that move them. */
export const shards: Command = (call) => {
  const [action, name, ...rest] = call.args
  if (action === undefined) return look(call)
  if (!isAction(action))
    return Promise.resolve(usage('Usage', `there is no shards ${action}: say one of ${actions.join(', ')}, or nothing`))
  const asked = name === undefined || rest.length > 0 ? either.left(needs[action]) : actionOf(action, name, call)
  return either.isLeft(asked) ? Promise.resolve(usage('Usage', asked.left)) : act(call, asked.right)
}

const isAction = (action: string): action is Action => actions.some((one) => one === action)

const needs: Readonly<Record<Action, string>> = {
  divide: 'shards divide takes the beginning of keys: rxraft shards divide /users/',
  move: 'shards move takes a group and a server: rxraft shards move 2 --to n4',
  join: `shards join takes a server as ${peerNotation}, or the name of one that was drained`,
  drain: 'shards drain takes the name of a server',
  leave: 'shards leave takes the name of a server',
}

const actionOf = (action: Action, name: string, { options: { to, from } }: CommandCall): either.Either<string, unknown> => {
  if (action !== 'move') {
    if (to !== undefined || from !== undefined) return either.left('--to and --from go with move')
    return action === 'join' ? joining(name) : either.right({ [action]: name })
  }
  if (!/^\d{1,10}$/.test(name) || typeof to !== 'string') return either.left(needs.move)
  return either.right({ move: { group: Number(name), to, ...(from !== undefined && { from }) } })
}

/** A name, or a name with its addresses. */
const joining = (name: string): either.Either<string, unknown> => {
  const found = peer(name)
  if (found !== null) return either.right({ join: asMember(found) })
  return isMachineName(name) ? either.right({ join: name }) : either.left(`${needs.join}, not ${JSON.stringify(name)}`)
}

const look = ({ settings }: CommandCall): Promise<Outcome> => {
  const request = { method: 'GET', path, headers: {}, body: new Uint8Array(0), shownBy: null }
  return asking(settings, request, settings.timeoutMs ?? lookMs, async (body) => {
    const seen = decoded(Shards, await text(body))
    return seen === null ? failed(null, null) : done(seen, table(seen))
  })
}

const table = ({ machines, groups }: Shards): string => {
  const names = Object.keys(machines)
  const titles = names.map((name) => {
    const { isDrained, isLost } = machines[name]!
    return `${name}${isLost === true ? ' (lost)' : isDrained ? ' (drained)' : ''}`
  })
  return columns([
    ['GROUP', 'KEYS', ...titles],
    ...groups.map((group) => [
      String(group.group),
      `${group.prefix === '' ? 'all others' : group.prefix}${group.keys === 'Held' ? '' : ' (waits)'}`,
      ...names.map((name) => standingOf(group, name) ?? ''),
    ]),
  ])
}

const act = ({ settings, json, io }: CommandCall, action: unknown): Promise<Outcome> => {
  const headers = { 'content-type': 'application/json' }
  const request = { method: 'POST', path, headers, body: Buffer.from(JSON.stringify(action)), shownBy }
  const out = json ? io.stderr : io.stdout
  return asking(settings, request, settings.timeoutMs ?? changeMs, (body) => follow(body, (line) => print(out, `${line}\n`)))
}

/** An empty line is a keep-alive. */
const follow = async (body: Readable, report: (line: string) => Promise<void>): Promise<Outcome> => {
  for await (const line of createInterface({ input: body })) {
    if (line === '') continue
    const step = decoded(t.UnknownRecord, line)
    if (step?.['done'] === true) return done({}, 'done\n')
    if (step === null || typeof step['_tag'] !== 'string') return failed(shownBy, decoded(Problem, line))
    await report(stepText(step as unknown as ShardStep))
  }
  return failed(shownBy, null)
}
