import { filter, map, Subscription } from 'rxjs'
import { snapshotPieces } from '../../../../src/products/kv/snapshot.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { type HttpAnswer, problem } from '../../../base/http/answer.js'
import { answerOfOther } from './outcome.js'
import { reply } from '../../../base/http/send.js'
import type { Route } from './route.js'
import { subscribeFor } from '../../../base/http/requestScope.js'
import { readingSlowly } from '../server/defragmenting.js'

/**
 * Sends the store as it is at one revision, with every write that was acknowledged before. Writes go on meanwhile: the
 * store is a value, and this answer keeps the old one in memory. So only one client at a time gets a backup. If the
 * server closes, the answer breaks off, since it may take long.
 */
export const onBackup: Route['answer'] = ({ context, res }) => {
  const { options, counted, closing$, gateway } = context
  if (counted.backups > 0) return reply(context, res, another)
  counted.backups++
  const work = new Subscription(() => counted.backups--)
  work.add(readingSlowly(options.server))
  res.on('close', () => work.unsubscribe())
  work.add(closing$.pipe(filter((isClosing) => isClosing)).subscribe(() => res.destroy()))
  // The list of members is a linearizable read. When it is there, this server has applied what was acknowledged before.
  const answer$ = gateway
    .members(options.answerTimeoutMs)
    .pipe(map((outcome) => (outcome._tag === 'Listed' ? backupOf(options.server.store()) : answerOfOther(outcome))))
  subscribeFor(res, answer$, (answer) => reply(context, res, answer))
}

const backupOf = (store: KvStore): HttpAnswer => ({
  status: 200,
  headers: { 'content-type': 'application/octet-stream', 'cache-control': 'no-store', 'rxraft-revision': `${store.revision}` },
  body: { _tag: 'Chunked', holds: 0, chunks: snapshotPieces(store) },
})

const another = problem(
  503,
  'BackupRunning',
  'This server is sending a backup to another client, one at a time: wait for that, or ask another server.',
  { 'retry-after': '1' },
)
