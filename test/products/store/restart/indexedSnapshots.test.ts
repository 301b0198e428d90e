import { expect, it } from '@jest/globals'
import { EMPTY, of, VirtualTimeScheduler } from 'rxjs'
import { atOnce } from '../../../../src/timeSlices.js'
import { newestLogFormat } from '../../../../src/values/formats.js'
import { emptyReplica, type MachineConfig } from '../../../../src/products/store/log/replica.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { indexedSnapshots } from '../../../../streams/products/store/restart/indexedSnapshots.js'
import { tableFrom } from '../../../../streams/store.js'
import { notes } from './virtualReplica.js'

const config = { rootReducer: new RootReducer({ notes }), version: 1 } as MachineConfig

it.each([
  { next: 'a later replica of the same state', isRestored: false, stops: 1 },
  { next: 'the snapshot of another server', isRestored: true, stops: 0 },
])('after a wrong snapshot of its own, a server that goes on with $next stops $stops times', ({ isRestored, stops }) => {
  const scheduler = new VirtualTimeScheduler()
  const wrongIndexesFile = { read: () => of(''), write: () => EMPTY } as never
  const snapshots = indexedSnapshots({ id: 'n1', wrongIndexesFile, warn: () => undefined, scheduler })
  const state = { notes: tableFrom({ a: { owner: 'Zoë', text: 'right' } }) }
  const { pieces } = snapshots.inPieces({ ...emptyReplica(config.rootReducer), logFormat: newestLogFormat, appliedIndex: 5, state })
  const text = Buffer.concat([...{ [Symbol.iterator]: pieces }]).toString()
  const restore = (from: string, to: string) => atOnce(snapshots.restore({ data: Buffer.from(text.replaceAll(from, to)) }, 5, config))
  const errors: unknown[] = []
  let replica = restore('right', 'wrong')
  snapshots.compare(() => replica).subscribe({ error: (error: unknown) => errors.push(error) })
  snapshots.onUsed(replica)
  replica = isRestored ? restore('"n1"', '"n2"') : { ...replica }
  snapshots.onUsed(replica)
  scheduler.flush()
  expect(errors).toMatchObject(Array.from({ length: stops }, () => ({ message: expect.stringContaining('rows of notes') })))
})
