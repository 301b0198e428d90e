import { describe, expect, it } from '@jest/globals'
import { NEVER } from 'rxjs'
import { dayMs } from '../../../../src/products/store/archive/writerState.js'
import { archiving, type ArchivingOptions } from '../../../../streams/products/store/archive/archiving.js'
import { openArchive } from '../../../../streams/products/store/archive/openArchive.js'
import type { ArchiveSink } from '../../../../streams/products/store/archive/sink.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { memoryFile } from '../archive/memoryFile.js'
import { virtualSink } from '../archive/virtualSink.js'
import { counter, ids } from '../cluster.js'
import { withSecondService } from './secondService.js'

/** These members write to one sink. The service has missed the migration, and no snapshot reaches it yet. */
const waitingWithArchive = (writers: ReadonlyArray<string>) => {
  const { context, objects } = virtualSink()
  const notices: string[] = []
  const attachment: ArchivingOptions = {
    sink: context.sink,
    everyMs: 1_000,
    keepMs: dayMs,
    drainMs: 500,
    cluster: 'c',
    history: () => 'h',
    historyFile: memoryFile('history'),
    agesFile: memoryFile('ages'),
    gossip: { heard$: NEVER, tell: () => undefined },
    notice: (message) => void notices.push(message),
  }
  const { deploy, leader, run, lostMessages } = withSecondService({
    beforeStart: (store) => {
      if (writers.includes(store.id)) archiving(attachment).attach(store, internalsOfStore(store))
    },
  })
  const addOne = (): void => {
    run(5_000)
    leader().dispatch(counter.added(1))
    run(5_000)
  }
  const sink: ArchiveSink = {
    list: (prefix, after) => Promise.resolve(objects.list(prefix, after)),
    get: (name) => Promise.resolve(objects.get(name)),
    put: () => Promise.resolve(),
    delete: () => Promise.resolve(),
  }
  const archived = async () => (await openArchive(sink)).stateAt({ latest: true })
  run(10_000)
  lostMessages.add('InstallSnapshot')
  deploy((state) => state)
  addOne()
  return { addOne, archived, lostMessages, notices }
}

describe('a second service with an archive', () => {
  it('uploads nothing of the new version until it has the snapshot, and then reports the gap', async () => {
    const { addOne, archived, lostMessages, notices } = waitingWithArchive(['n4'])
    expect(await archived()).toMatchObject({ version: 1, state: { counter: 3 } })
    lostMessages.clear()
    addOne()
    expect(await archived()).toMatchObject({ version: 2, state: { counter: 302 } })
    expect(notices).toEqual([expect.stringContaining('gap')])
  })

  it('does not mistake the voters’ uploads for a fork while it waits', async () => {
    const { addOne, archived, lostMessages, notices } = waitingWithArchive([...ids, 'n4'])
    expect(await archived()).toMatchObject({ version: 2, state: { counter: 301 } })
    lostMessages.clear()
    addOne()
    expect(await archived()).toMatchObject({ version: 2, state: { counter: 302 } })
    expect(notices).toEqual([])
  })
})
