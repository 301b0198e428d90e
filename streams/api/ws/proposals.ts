import { crc32 } from '../../../src/crc32.js'
import { Serial, serial as serialOf, sessionId } from '../../../src/service/ids.js'
import { defaultClientLimits } from '../../../src/service/limits.js'
import { batchText, whyNoUsers, withUser } from '../../store/batch.js'
import type { Refused } from '../../../src/store/outbox.js'
import type { PageMessage } from '../../../src/store/page/messages.js'
import type { StoreParts } from '../../store/parts.js'
import { admitted } from '../../store/reducing.js'
import { isReduced } from '../../store/replica.js'
import { textOf } from '../../store/text.js'
import type { Access } from './access.js'
import type { User } from './options.js'

type Batch = Extract<Extract<PageMessage, { readonly _tag: 'Propose' }>['entry'], { readonly _tag: 'Reduce' }>

export type Proposal = { readonly _tag: 'Entry'; readonly text: string } | Refused | { readonly _tag: 'Unfit' }

/**
 * The batch of a page as an entry of the log: with the outputs of its schemas, and with the user that the server knows.
 */
export const proposalOf = ({ session, serial, commands }: Batch, user: User | null, store: StoreParts, access: Access): Proposal => {
  if (!Serial.is(serial) || commands.length > defaultClientLimits.maxUnanswered) return { _tag: 'Unfit' }
  const { reducing, replica$, maxCommandBytes } = store
  const replica = replica$.value
  const noUsers = user === null ? null : whyNoUsers(replica)
  // The retry of a batch that was reduced only fetches its answer, whatever the user may do by now.
  const isRetry = isReduced(replica, sessionId(session), serial)
  const texts: string[] = []
  let bytes = envelopeBytes
  for (const [at, command] of commands.entries()) {
    const logged = admitted(reducing, command, replica.version)
    if (logged._tag === 'Left') return { _tag: 'Refused', at, message: logged.left }
    const text = user === null ? textOf(logged.right) : withUser(textOf(logged.right), user.id)
    const message = noUsers ?? (isRetry ? null : access.whyNot(logged.right, user))
    if (message !== null) return { _tag: 'Refused', at, message }
    bytes += Buffer.byteLength(text) + 1
    if (bytes > maxCommandBytes)
      return { _tag: 'Refused', at, message: `${command.type}: with it, the batch is longer than maxCommandBytes`, isFull: at > 0 }
    texts.push(text)
  }
  const hasSchema = commands.some(({ type }) => reducing.reducerOf(type)!.schema !== undefined)
  const hash = hasSchema ? hashOf(textOf(commands)) : undefined
  return { _tag: 'Entry', text: batchText({ session, serial, commands: texts, hasUsers: user !== null, hash }) }
}

/** True if the log has reduced this very batch under its name. After a rollback, two pages may have one session. */
export const isLogged = (batch: Batch, user: User | null, store: StoreParts, access: Access): boolean => {
  const hash = store.replica$.value.clients.answers.get({ session: sessionId(batch.session), serial: serialOf(batch.serial) })?.hash
  if (hash === hashOf(textOf(batch.commands))) return true
  const proposal = proposalOf(batch, user, store, access)
  return proposal._tag === 'Entry' && hash === hashOf(proposal.text)
}

const hashOf = (text: string): number => crc32(Buffer.from(text))

/** The most bytes that an entry has beside its commands, with its stamp. */
const envelopeBytes = 128
