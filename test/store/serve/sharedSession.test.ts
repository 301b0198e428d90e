import { expect, it } from '@jest/globals'
import { formatOf } from '../../../src/store/format/formats.js'
import { internalsOfStore } from '../../../streams/store/internals.js'
import { answerProposal } from '../../../streams/store/serve/answers.js'
import type { PagesContext } from '../../../streams/store/serve/context.js'
import { proofOf } from '../../../streams/store/serve/signing.js'
import { record } from '../../kv/server/cluster.js'
import { storeCluster } from '../cluster.js'
import { notes } from './app.js'

/* After all disks were replaced by older copies, the log gives the name of a page's session to another page. */

const sharing = () => {
  const cluster = storeCluster({ notes })
  cluster.startAll()
  cluster.run(2_000)
  const store = internalsOfStore(cluster.leader())
  record(store.execute({ _tag: 'PagesKey', key: 'key' }))
  const registered = record(store.execute({ _tag: 'Register' }))
  cluster.run(100)
  const { session } = registered.values[0]!.result as { session: number }
  /** The answer to the same batch, from a server that knows this format to be in force. */
  return (id: string, isRetry: boolean | undefined, logFormat: number): string => {
    const replica$ = {
      get value() {
        return { ...store.replica$.value, logFormat }
      },
    }
    const context = {
      store: { ...store, replica$ },
      options: { scheduler: cluster.scheduler },
      access: { whyNot: () => null },
    } as unknown as PagesContext
    const entry = { _tag: 'Reduce' as const, session, serial: 0, commands: [notes.added('text')] }
    const propose = { _tag: 'Propose' as const, entry, proof: proofOf('key', session, id), ...(isRetry !== undefined && { isRetry }) }
    const answers = record(answerProposal(propose, { id }, { session, feed: { confirm: () => undefined } }, context))
    cluster.run(100)
    return (answers.values[0] as { result: { _tag: string } }).result._tag
  }
}

const [former, present] = [formatOf('usersInHashes') - 1, formatOf('usersInHashes')]

it.each([
  ['the first try of another user', 'ann', false, former],
  ['the first try of another page of the user', 'ben', false, present],
  ['the retry of another user', 'ann', true, present],
])('%s does not get the answer to an equal batch', (_, user, isRetry, logFormat) => {
  const propose = sharing()
  expect([propose('ben', false, logFormat), propose(user, isRetry, logFormat)]).toEqual(['Reduced', 'UnknownSession'])
})

it.each([
  [former, present, true],
  [former, present, undefined],
  [present, former, true],
])('a batch of format %i gets its answer at a server that knows of format %i (isRetry: %s)', (first, second, isRetry) => {
  const propose = sharing()
  expect([propose('ben', false, first), propose('ben', isRetry, second)]).toEqual(['Reduced', 'Reduced'])
})
