import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { produce } from 'immer'
import { asyncScheduler, firstValueFrom } from 'rxjs'
import { readFileSync } from 'node:fs'
import { logIndex } from '../../../../src/raft/ids.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { replicaOf } from '../../../../streams/products/store/log/snapshots.js'
import { reducer } from '../../../../src/products/store/reduce/reducer.js'
import { slice } from '../../../../streams/products/store/define/slice.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { last, record } from '../../kv/server/cluster.js'
import { ids, storeCluster } from '../cluster.js'
import { applyEntries } from '../../../../src/products/store/log/apply.js'

/** Version 1 has a name as one text; version 2 has two, and a second slice. */
const people = slice({
  name: 'people',
  initial: ['Ada Lovelace'] as unknown[],
  reducers: {
    added: reducer(t.string, (draft: unknown[], name, { version }) => {
      draft.push(version < 2 ? name : name.split(' '))
    }),
    sorted: reducer(t.void, (draft: unknown[]) => void draft.sort(), { since: 2 }),
  },
})
const colours = slice({ name: 'colours', initial: { first: 'red' }, reducers: {} })
const old = { people } as Record<string, typeof people>
const young = { people, colours } as never as typeof old
const migrations = {
  2: produce((draft: { people?: unknown[] }) => void (draft.people = draft.people!.map((name) => String(name).split(' ')))),
}

describe('the version of a store', () => {
  it('rises when the last server has the new code, and the migration runs at the same place everywhere', () => {
    const cluster = storeCluster(old)
    cluster.startAll()
    cluster.run(2_000)
    cluster.leader().dispatch(people.added('Alan Turing'))
    const renew = (id: string) => {
      cluster.run(2_000)
      cluster.crash(id)
      cluster.run(2_000)
      const store = cluster.start(id, { slices: young, version: 2, migrations })
      cluster.run(3_000)
      return store
    }
    const first = renew('n1')
    expect(first.getState()).toEqual({ people: ['Ada Lovelace', 'Alan Turing'], colours: { first: 'red' } })
    expect(record(first.dispatch(people.sorted())).values).toEqual([{ _tag: 'NotInForce', since: 2 }])
    renew('n2')
    renew('n3')
    cluster.run(5_000)
    cluster.leader().dispatch(people.added('Grace Hopper'))
    expect(last(cluster.leader().optimistic$)!['people']).toContainEqual(['Grace', 'Hopper'])
    const { values } = record(cluster.followers()[0]!.dispatch(people.sorted()))
    cluster.run(2_000)
    expect(values).toMatchObject([{ _tag: 'Reduced' }])
    const migrated = {
      people: [
        ['Ada', 'Lovelace'],
        ['Alan', 'Turing'],
        ['Grace', 'Hopper'],
      ],
      colours: { first: 'red' },
    }
    for (const id of ids) expect(cluster.store(id).getState()).toEqual(migrated)

    cluster.crash('n1')
    const behind = cluster.start('n1', { version: 1 })
    cluster.run(5_000)
    expect(last(behind.raft.stopped$)).toMatchObject({
      message: expect.stringMatching(/^This code is too old: deploy version 2.*\n.*the state machine here knows version 1/),
    })
  })

  it('migrates the snapshot of version 1 that is checked in', async () => {
    const rules = { rootReducer: new RootReducer(young), version: 2, migrations }
    const data = new Uint8Array(readFileSync(new URL('../golden/version1.json', import.meta.url)))
    const replica = await firstValueFrom(replicaOf({ index: logIndex(9), data }, rules, asyncScheduler))
    expect(replica).toMatchObject({ appliedIndex: 7, version: 1, state: { people: ['Ada Lovelace', 'Alan Turing'] } })
    const command = utf8.encode(JSON.stringify({ _tag: 'Raise', version: 2, initial: rules.rootReducer.initial }))
    const { store } = applyEntries(rules, replica, [{ index: logIndex(10), term: 1 as never, command }])
    expect(store).toMatchObject({
      version: 2,
      state: {
        people: [
          ['Ada', 'Lovelace'],
          ['Alan', 'Turing'],
        ],
        colours: { first: 'red' },
      },
    })
  })

  it('is reported by a snapshot, by an entry and by a command that older code does not know: it stops, and skips nothing', async () => {
    const rules = { rootReducer: new RootReducer(old), version: 1, migrations: {} }
    const tooNew = 'The store is at version 2, and the code of this server knows version 1: install the newer code.'
    const data = utf8.encode(JSON.stringify({ format: 1, appliedIndex: 7, version: 2, sessions: [], state: {} }))
    await expect(firstValueFrom(replicaOf({ index: logIndex(9), data }, rules, asyncScheduler))).rejects.toThrow(tooNew)
    const session = { id: 3, usedAt: 4, firstUnanswered: 0, answers: [{ serial: 0 }] }
    for (const text of ['{', JSON.stringify({ format: 1, appliedIndex: 7, version: 1, sessions: [session], state: {} })]) {
      const noStore = firstValueFrom(replicaOf({ index: logIndex(9), data: utf8.encode(text) }, rules, asyncScheduler))
      await expect(noStore).rejects.toThrow('The snapshot of index 9 holds no store: take it from another server.')
    }

    const golden = new Uint8Array(readFileSync(new URL('../golden/version1.json', import.meta.url)))
    const replica = await firstValueFrom(replicaOf({ index: logIndex(9), data: golden }, rules, asyncScheduler))
    const apply = (entry: object) => () =>
      applyEntries(rules, replica, [{ index: logIndex(10), term: 1 as never, command: utf8.encode(JSON.stringify(entry)) }])
    expect(apply({ _tag: 'Raise', version: 2, initial: {} })).toThrow(tooNew)
    expect(apply({ _tag: 'Later' })).toThrow('The entry 10 is unknown here')
    expect(apply({ _tag: 'Reduce', session: 3, serial: 2, commands: [{ type: 'people/gone' }] })).toThrow('no reducer for people/gone')
  })
})
