import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { ShardStep } from '../../src/products/kv/shards/steps.js'
import { Problem } from '../../streams/products/kv/json/problem.js'
import type { Membership } from '../../streams/server/contract/membershipRequest.js'
import type { CommandCall } from '../command.js'
import { done, type CliOutcome } from '../outcome.js'
import { print } from '../print.js'
import { asking, failed } from './asking.js'
import { decoded, detailsOf, Members, memberTable, Stage, stageText } from './memberLines.js'
import { Waits } from './waits.js'

const path = '/v1/members'
const shownBy = 'rxraft member list'
/** The time limit for a list. */
export const listMs = 10_000
/** The time limit for a whole change. A new server may have to receive a large store. */
export const changeMs = 3_600_000

/** The members, from the first server that answers. */
export const listMembers = ({ settings }: Pick<CommandCall, 'settings'>): Promise<CliOutcome> => {
  const request = { method: 'GET', path, headers: {}, body: new Uint8Array(0), shownBy: null }
  return asking(settings, request, settings.timeoutMs ?? listMs, async (body) => {
    const members = decoded(Members, await text(body))
    return members === null ? failed(null, null) : listed(members)
  })
}

/** Asks for a change, and prints its stages until it is over. */
export const changeMembers = async ({ settings, json, io }: CommandCall, change: Membership): Promise<CliOutcome> => {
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
const follow = async (body: Readable, report: (stage: Stage) => Promise<void>): Promise<CliOutcome> => {
  for await (const line of createInterface({ input: body })) {
    if (line === '') continue
    const stage = decoded(Stage, line)
    if (stage?.stage === 'Committed') return committed(stage)
    if (stage === null) return failed(shownBy, decoded(Problem, line))
    await report(stage)
  }
  return failed(shownBy, null)
}

export const listed = ({ leader, joint, members }: Members): CliOutcome =>
  done({ leader, joint, members: detailsOf(members) }, memberTable(members, leader))

export const committed = (stage: Extract<Stage, { readonly stage: 'Committed' }>): CliOutcome => {
  const { index, joint, members } = stage
  return done({ index, joint, members: detailsOf(members) }, `${stageText(stage)}\n${memberTable(members)}`)
}
