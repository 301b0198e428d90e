import type { TraceLine, TraceMessage, TraceMessageOf } from '../line.js'
import { lastIndex } from './log.js'
import { type Done, done, keyOf, type Model, type ModelServer } from './model.js'
import { must } from './must.js'

/*
 * Proposals that a follower forwards to its leader. The model remembers every message that was answered. So it sees if
 * a leader appends the same commands twice.
 */

/**
 * The leader of a `scanMachine` acts before the step, where a trace does not see it. It replaces forwarded commands by
 * annotated ones, and sends empty replies while it holds them.
 */
export const isOfScan = (model: Model, message: TraceMessage): boolean => {
  if (message._tag === 'ProposeReply') return message.count === 0 && message.refusal === null
  const mayBeAnnotated = (command: string): boolean => /^ff7278739c3ed106| bytes$/.test(command)
  return message._tag === 'Propose' && message.commands.every(mayBeAnnotated) && model.sent.has(keyOf({ ...message, commands: [] }))
}

export const propose = (model: Model, server: ModelServer, message: TraceMessageOf<'Propose'>, { after, send }: TraceLine): Done => {
  const { id, role, currentTerm, log } = server
  const said = send.map((sent) => sent.message).find(({ _tag }) => _tag === 'ProposeReply')
  const count = after.last.index - lastIndex(log)
  if (said === undefined) return done()
  must(
    said._tag === 'ProposeReply' && role === 'Leader' && message.term === currentTerm,
    'it takes proposals of a term that it does not lead',
  )
  const key = keyOf({ ...message, commands: [] })
  must(!model.proposed.has(key), 'it takes the same proposals twice')
  model.proposed.add(key)
  must(count >= 0 && count <= message.commands.length, `of ${message.commands.length} commands it appends ${count}`)
  must((said.refusal === null) === (count === message.commands.length), 'it refuses what it appended, or does not refuse the others')
  const firstIndex = count === 0 ? 0 : lastIndex(log) + 1
  const { refusal } = said
  const reply = {
    _tag: 'ProposeReply',
    from: id,
    to: message.from,
    re: message.seq,
    term: currentTerm,
    firstIndex,
    count,
    refusal,
  } as const
  if (count === 0) return done([], null, reply)
  const entries = message.commands.slice(0, count).map((command) => ({ term: currentTerm, kind: 'command', command }) as const)
  return done(['ClientRequest'], { _tag: 'Entries', from: firstIndex, entries }, reply)
}
