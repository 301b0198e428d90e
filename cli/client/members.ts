import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { ShardStep } from '../../src/shards/steps.js'
import { Problem } from '../../streams/kv/json/problem.js'
import type { Membership } from '../../streams/raft/server/membershipRequest.js'
import type { CommandCall } from '../command.js'
import { type Details, done, type Outcome } from '../outcome.js'
import { print } from '../print.js'
import { asking, failed } from './asking.js'
import { decoded, detailsOf, Members, memberTable, Stage, stageText } from './memberLines.js'
import { Waits } from './waits.js'

const path = '/v1/members'
const shownBy = 'rxraft member list'
/** The time limit for a list. */
const listMs = 10_000
/** The time limit for a whole change. A new server may have to receive a large store. */
const changeMs = 3_600_000

/** The members, from the first server that answers. */
export const listMembers = ({ settings }: Pick<CommandCall, 'settings'>): Promise<Outcome> => {
  const request = { method: 'GET', path, headers: {}, body: new Uint8Array(0), shownBy: null }
  return asking(settings, request, settings.timeoutMs ?? listMs, async (body) => {
    const listed = decoded(Members, await text(body))
    if (listed === null) return failed(null, null)
    const { leader, joint, members } = listed
    return done({ leader, joint, members: detailsOf(members) }, memberTable(members, leader))
  })
}

/** Asks for a change, and prints its stages until it is over. */
export const changeMembers = async ({ settings, json, io }: CommandCall, change: Membership): Promise<Outcome> => {
  const headers = { 'content-type': 'application/json' }
  const request = { method: 'POST', path: `${path}?waits`, headers, body: Buffer.from(JSON.stringify(change)), shownBy }
  const out = json ? io.stderr : io.stdout
  const waits = new Waits()
  const report = (stage: Stage): Promise<void> => {
    if ('group' in stage) waits.see({ ...stage, _tag: stage.stage } as ShardStep)
    return print(out, `${stageText(stage)}\n`)
  }
  return waits.explain(await asking(settings, request, settings.timeoutMs ?? changeMs, (body) => follow(body, report)))
}

/** An empty line is a keep-alive. */
const follow = async (body: Readable, report: (stage: Stage) => Promise<void>): Promise<Outcome> => {
  for await (const line of createInterface({ input: body })) {
    if (line === '') continue
    const stage = decoded(Stage, line)
    if (stage?.stage === 'Committed') return done(committed(stage), `${stageText(stage)}\n${memberTable(stage.members)}`)
    if (stage === null) return failed(shownBy, decoded(Problem, line))
    await report(stage)
  }
  return failed(shownBy, null)
}

const committed = ({ index, joint, members }: Extract<Stage, { readonly stage: 'Committed' }>): Details => ({
  index,
  joint,
  members: detailsOf(members),
})
