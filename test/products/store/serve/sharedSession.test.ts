import { expect, it } from '@jest/globals'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { answerProposal } from '../../../../streams/products/store/serve/answers.js'
import type { PagesContext } from '../../../../streams/products/store/serve/context.js'
import { proofOf } from '../../../../streams/products/store/serve/signing.js'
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
  /** The answer to the same batch. */
  return (id: string, isRetry: boolean, fields = {}): string => {
    const context = {
      store,
      options: { scheduler: cluster.scheduler },
      access: { whyNot: () => null },
    } as unknown as PagesContext
    const entry = { _tag: 'Reduce' as const, session, serial: 0, commands: [notes.added('text')], ...fields }
    const propose = { _tag: 'Propose' as const, entry, proof: proofOf('key', session, id), isRetry }
    const answers = record(answerProposal(propose, { id }, { session, feed: { confirm: () => undefined } }, context))
    cluster.run(100)
    return (answers.values[0] as { result: { _tag: string } }).result._tag
  }
}

it.each([
  ['the first try of another user', 'ann', false],
  ['the first try of another page of the user', 'ben', false],
  ['the retry of another user', 'ann', true],
])('%s does not get the answer to an equal batch', (_, user, isRetry) => {
  const propose = sharing()
  expect([propose('ben', false), propose(user, isRetry)]).toEqual(['Reduced', 'UnknownSession'])
})

it('a page cannot send a batch ahead, which the leader would hold until the batches before it come', () => {
  expect(sharing()('ben', false, { serial: 5, oldest: 0 })).toBe('Reduced')
})

it('the retry of the same user gets its answer', () => {
  const propose = sharing()
  expect([propose('ben', false), propose('ben', true)]).toEqual(['Reduced', 'Reduced'])
})
