import { either } from 'fp-ts'
import * as t from 'io-ts'
import type { ShardStep } from '../../src/products/kv/shards/steps.js'
import { inUrl } from '../config/peer.js'
import type { Details } from '../outcome.js'
import { stepText } from '../view/stepText.js'
import { columns } from '../view/columns.js'
import { count, size } from '../view/format.js'

/* The members, and the stages of a change, in the form that servers send them (docs/kv/http.md). */

const Address = t.readonly(t.type({ host: t.string, port: t.number }))
const Member = t.readonly(
  t.intersection([
    t.type({ id: t.string, votes: t.boolean, incarnation: t.union([t.string, t.null]) }),
    t.partial({ peerAddress: Address, clientAddress: Address }),
  ]),
)
type Member = t.TypeOf<typeof Member>

const members = { joint: t.boolean, members: t.readonlyArray(Member) }
export const Members = t.readonly(t.type({ leader: t.union([t.string, t.null]), ...members }))
export type Members = t.TypeOf<typeof Members>

const ids = t.readonlyArray(t.string)

const aStep = t.keyof({ Wanted: null, Ready: null, Member: null, Left: null, Given: null, Held: null })

/** A line of the answer to a change. In a sharded store, its groups report their steps. */
export const Stage = t.union([
  t.type({ stage: t.literal('Added'), ids }),
  t.intersection([
    t.type({ stage: t.literal('CatchingUp'), id: t.string, matchIndex: t.number, lastIndex: t.number }),
    t.partial({ snapshot: t.type({ sentBytes: t.number, size: t.number }) }),
  ]),
  t.type({ stage: t.literal('CaughtUp'), ids }),
  t.type({ stage: t.literal('Joint'), index: t.number, ...members }),
  t.type({ stage: t.literal('Committed'), index: t.number, ...members }),
  t.type({ stage: t.literal('Waiting'), group: t.number, reason: t.string }),
  t.intersection([t.type({ stage: aStep, group: t.number }), t.partial({ machine: t.string })]),
])
export type Stage = t.TypeOf<typeof Stage>

/** The value in this JSON; null if it has another form. */
export const decoded = <A>(codec: t.Type<A, unknown>, text: string): A | null => {
  const json = either.tryCatch(
    () => JSON.parse(text) as unknown,
    () => null,
  )
  const value = either.chainW((right: unknown) => codec.decode(right))(json)
  return either.isRight(value) ? value.right : null
}

/** A stage as a line for people. */
export const stageText = (stage: Stage): string => {
  switch (stage.stage) {
    case 'Added':
      return `added as ${stage.ids.length === 1 ? 'a learner' : 'learners'}: ${stage.ids.join(', ')}`
    case 'CatchingUp':
      if (stage.snapshot !== undefined)
        return `catching up: ${stage.id} has ${size(stage.snapshot.sentBytes)} of a snapshot of ${size(stage.snapshot.size)}`
      return `catching up: ${stage.id} has the log up to ${count(stage.matchIndex)} of ${count(stage.lastIndex)}`
    case 'CaughtUp':
      return `caught up: ${stage.ids.join(', ')}`
    case 'Joint':
      return 'old and new voters decide together'
    case 'Committed':
      return 'committed'
    default:
      return stepText({ ...stage, _tag: stage.stage } as ShardStep)
  }
}

export const detailsOf = (all: ReadonlyArray<Member>): ReadonlyArray<Details> =>
  all.map(({ peerAddress, clientAddress, ...member }) => ({
    ...member,
    ...(peerAddress !== undefined && { peerAddress }),
    ...(clientAddress !== undefined && { clientAddress }),
  }))

const titles = ['SERVER', 'ROLE', 'PEERS', 'CLIENTS']

/** A line for each member under a heading. */
export const memberTable = (all: ReadonlyArray<Member>, leader: string | null = null): string =>
  columns([titles, ...all.map((member) => cellsOf(member, leader))])

const cellsOf = ({ id, votes, peerAddress, clientAddress }: Member, leader: string | null): ReadonlyArray<string> => [
  id,
  votes ? (id === leader ? 'leader' : 'voter') : 'learner',
  addressText(peerAddress),
  addressText(clientAddress),
]

const addressText = (address: t.TypeOf<typeof Address> | undefined): string =>
  address === undefined ? '–' : `${inUrl(address.host)}:${address.port}`
