import { expect, it } from '@jest/globals'
import { buffer } from 'node:stream/consumers'
import { BehaviorSubject, of } from 'rxjs'
import { logIndex, nodeId, term } from '../../../../src/raft/ids.js'
import { logFrom } from '../../../../src/raft/state/chunkedLog.js'
import { votersOnly } from '../../../../src/raft/state/configuration.js'
import { commandEntry, noopEntry } from '../../../../src/raft/state/entry.js'
import { raftContents } from '../../../../streams/replica/backup/contents.js'
import { backupStream } from '../../../../streams/replica/backup/format.js'

const entries = [noopEntry(term(1)), commandEntry(term(1), Uint8Array.of(7))]
const log = logFrom({ index: logIndex(0), term: term(0), configuration: votersOnly([nodeId('n1')]) }, entries)

/** A server whose read is answered before its state says that the entries are applied. */
const behindItsRead = () => {
  const state$ = new BehaviorSubject({ log, lastApplied: 1 })
  const raft = { state$, readIndex: () => ({ progress$: of({ _tag: 'Read', index: 2, value: 2 }) }) }
  return { state$, contents: raftContents(raft as unknown as Parameters<typeof raftContents>[0])({}) }
}

it('the backup of a server has every entry up to its read', async () => {
  const { state$, contents } = behindItsRead()
  state$.next({ log, lastApplied: 2 })
  expect((await contents).entries).toEqual(entries)
})

it('the backup fails if the server stops before that', async () => {
  const { state$, contents } = behindItsRead()
  state$.complete()
  await expect(contents).rejects.toMatchObject({ reason: { _tag: 'Stopped' } })
})

it('a lazy snapshot gives the same backup, and is serialized only as fast as it is read', async () => {
  const parts = Array.from({ length: 32 }, (_, n) => new Uint8Array(n % 2 === 0 ? 0 : 1 << 17).fill(n))
  const whole = { cluster: 'shop', base: log.base, snapshot: Buffer.concat(parts), entries, stateMachineVersion: 1 }
  let unread = 0
  function* serialize() {
    for (const part of parts) {
      unread += part.length
      yield part
    }
  }
  const lazy = { ...whole, snapshot: { length: whole.snapshot.length, pieces: serialize() } }
  const pieces: Uint8Array[] = []
  for await (const piece of backupStream(() => Promise.resolve(lazy), undefined) as AsyncIterable<Uint8Array>) {
    expect(unread).toBeLessThan(whole.snapshot.length / 4)
    unread -= piece.length
    pieces.push(piece)
  }
  expect(Buffer.concat(pieces).equals(await buffer(backupStream(() => Promise.resolve(whole), undefined)))).toBe(true)
})

it('a large backup lets other work run, also if its reader never waits', async () => {
  const contents = { cluster: 'shop', base: log.base, snapshot: new Uint8Array(32 << 20), entries, stateMachineVersion: 1 }
  let [inThisTurn, most] = [0, 0]
  for await (const piece of backupStream(() => Promise.resolve(contents), undefined) as AsyncIterable<Uint8Array>) {
    most = Math.max(most, (inThisTurn += piece.length))
    setImmediate(() => (inThisTurn = 0))
  }
  expect(most).toBeGreaterThan(0)
  expect(most).toBeLessThan(contents.snapshot.length / 2)
})
