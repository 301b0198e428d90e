import { from } from 'rxjs'
import { type Incarnation, nodeId, snapshotRef } from '../../../src/raft/ids.js'
import type { LastRun, Run } from '../../../src/raft/state/runs.js'
import type { OpenStorage } from '../../storage/storage.js'
import { range, storageScenarios } from './storageScenarios.js'
import { type WriteBatch, type WriteStep, partsOf, writeHistoryAfter } from './writeHistory.js'
import { isState, type StorageUse, summarizeEntry } from './storageTrial.js'
import { holds, same, sameBytes, turn } from './testIt.js'
import { bytesOf, done, perform, store } from './use.js'
import { command, hardState, persist, piecesOf, plain, snapshotBytes } from './values.js'

/* What every storage must do. Each test is a sentence and a function that throws if the storage does not do it. */

export type StorageTests = Readonly<Record<string, (use: StorageUse) => Promise<void>>>

/** A piece of a snapshot may wait in memory for the next one. It then does not count in `sizeBytes`. */
const heldBackBytes = 65_536

export const writeHistoryOf = async (use: StorageUse, batches?: ReadonlyArray<WriteBatch>): Promise<ReadonlyArray<WriteStep>> => {
  const history = writeHistoryAfter((await use.open()).recovered, batches)
  await use.close()
  return history
}

const snapshotOf = (history: ReadonlyArray<WriteStep>, ref: number, size: number) => ({
  ...history[3]!.batch[0]!.write.snapshot!,
  ref: snapshotRef(ref),
  size,
})

const waitFor = (step: () => Promise<unknown>, count: number) => async (): Promise<void> => {
  for (let i = 0; i < count; i++) await step()
}

/** Waits for some promises, or for some tasks of the host. Awaiting the wait itself takes one more promise. */
const crashDelays = [
  ...[0, 1, 2, 4, 8].map((count) => waitFor(() => Promise.resolve(), count)),
  ...[1, 2, 4, 8].map((count) => waitFor(turn, count)),
]

const writes: StorageTests = {
  'a new storage holds a configuration and nothing else, however often it is opened': async (use) => {
    use.trial.storage.open() // Without a subscriber, this does nothing.
    for (let i = 0; i < 3; i++) {
      const { currentTerm, votedFor, snapshot, base, entries } = plain((await use.open()).recovered)
      const empty = { currentTerm: 0, votedFor: null, snapshot: null, base: { ...base, index: 0, term: 0 }, entries: [] }
      same({ currentTerm, votedFor, snapshot, base, entries }, empty, 'a new storage')
      if (i === 1) use.abandon()
      else await use.close()
    }
  },
  'what was written is found after it was closed': async (use) => {
    await use.writeEach(await writeHistoryOf(use), () => use.close(), 'closed')
  },
  'what was written is found after a crash of the server': async (use) => {
    await use.writeEach(await writeHistoryOf(use), () => use.abandon(), 'abandoned')
  },
  'what was written in one life is found, and so is what follows it': async (use) => {
    const history = await writeHistoryOf(use)
    const middle = 6
    const first = await use.open()
    for (const { batch } of history.slice(0, middle)) await perform(first, batch)
    await use.close()
    const second = await use.find(history[middle - 1]!.after, 'in the middle')
    for (const { batch } of history.slice(middle)) await perform(second, batch)
    await use.close()
    await use.find(history.at(-1)!.after, 'at the end')
  },
  'a write that a crash interrupts is there, or a part of it that is a legal state': async (use) => {
    const history = await writeHistoryOf(use)
    let before = (await use.open()).recovered
    await use.close()
    for (const { batch, after } of history.slice(0, 3)) {
      const open = await use.open()
      // A server that crashes stops listening. So a promise, which nothing can cancel, may still settle.
      from(open.write(batch))
        .subscribe({ error: () => undefined })
        .unsubscribe()
      use.abandon()
      const { recovered } = await use.open()
      holds(
        partsOf(before, batch).some((part) => isState(recovered, part)),
        `an interrupted write left a state that no part of it gives: ${JSON.stringify(plain(recovered)).slice(0, 400)}`,
      )
      await use.close()
      // The next batch needs all of this one.
      if (!isState(recovered, after)) return
      before = after
    }
  },
  'a crash at any moment of a write leaves a legal state, which no longer changes': async (use) => {
    for (const [i, wait] of crashDelays.entries()) {
      const inTerm = 2 * i + 1
      const open = await use.open()
      const first = open.recovered.log.lastIndex + 1
      const append = [persist({ hardState: hardState(inTerm, 'n1'), ...range(inTerm, first, first + 3) })]
      const replace = [persist({ hardState: hardState(inTerm + 1, 'n2'), truncateFrom: first, ...range(inTerm + 1, first, first + 1) })]
      const legal = partsOf(writeHistoryAfter(open.recovered, [append])[0]!.after, replace)
      await perform(open, append)
      const writing = from(open.write(replace)).subscribe({ error: () => undefined })
      await wait()
      writing.unsubscribe()
      use.abandon()
      const { recovered } = await use.open()
      const found = legal.find((part) => isState(recovered, part))
      const { currentTerm, votedFor, entries } = plain(recovered)
      const left = JSON.stringify({ currentTerm, votedFor, lastTerms: entries.slice(first - 1).map(([term]) => term) })
      holds(found !== undefined, `an interrupted write left ${left}: write term and vote as one, then truncate, then append`)
      await turn()
      await use.close()
      await use.find(found!, 'when it is opened once more after an interrupted write')
      await use.close()
    }
  },
  'it does not change the entries that it is given': async (use) => {
    const [{ batch }] = (await writeHistoryOf(use)) as [WriteStep]
    const summarize = (): unknown => batch.flatMap(({ write }) => write.entries.map(summarizeEntry))
    const before = summarize()
    await perform(await use.open(), batch)
    same(summarize(), before, 'the list of entries that `write` was given')
  },
}

const snapshots: StorageTests = {
  'a snapshot is read in any range, also while a write is in flight': async (use) => {
    const history = await writeHistoryOf(use)
    const open = await use.open()
    const sizes = [0, 1, heldBackBytes, 3 * heldBackBytes + 5]
    for (const [i, size] of sizes.entries()) {
      const write = done(open.write([persist({ firstIndex: i + 1, entries: [command(1, 'beside it')] })]))
      await store(open, snapshotOf(history, i + 1, size), 50_000)
      for (const offset of [0, 1, heldBackBytes - 1, heldBackBytes, size].filter((offset) => offset <= size))
        for (const most of [1, 70_000, size + 1])
          sameBytes(
            await bytesOf(open, i + 1, most, offset),
            snapshotBytes(i + 1, size).subarray(offset, offset + most),
            `${most} bytes from byte ${offset} of a snapshot of ${size}`,
          )
      await write
    }
    same(open.recovered.log.lastIndex, 0, 'the recovered log of a storage that is written to') // It is a value.
  },
  'a snapshot stays until it is discarded, also when the log points to the next one': async (use) => {
    const history = await writeHistoryOf(use)
    const open = await use.open()
    for (const { batch } of history.slice(0, 4)) await perform(open, batch)
    const next = history[5]!.batch[0]!.write.snapshot!
    await store(open, next)
    await done(open.write([persist({ snapshot: next, firstIndex: 8 })]))
    sameBytes(await bytesOf(open, 1, 10), snapshotBytes(1, 10), 'a replaced snapshot')
    await done(open.snapshots.discard([snapshotRef(1)]))
    sameBytes(await bytesOf(open, next.ref, 10), new Uint8Array(0), 'the snapshot that was not discarded')
  },
  'an incomplete snapshot, and one that no write points to, are gone when it is opened again': async (use) => {
    const history = await writeHistoryOf(use)
    const before = (await use.open()).sizeBytes()
    await use.close()
    const size = 4 * heldBackBytes
    for (const complete of [true, false]) {
      const open = await use.open()
      const pieces = piecesOf(snapshotOf(history, 1, size), size / 2)
      for (const piece of complete ? pieces : pieces.slice(0, 1)) await done(open.snapshots.store(piece))
      const least = before + (complete ? size : size / 2 - heldBackBytes)
      holds(open.sizeBytes() >= least, `the storage occupies ${open.sizeBytes()} bytes, and must count at least ${least}`)
      use.abandon()
      const again = (await use.open()).sizeBytes()
      holds(again < before + size / 2, `${again} bytes are left of a snapshot that is not needed; there were ${before} before it`)
      await use.close()
    }
    const open = await use.open()
    await store(open, snapshotOf(history, 1, 10)) // Its ref is free again.
    sameBytes(await bytesOf(open, 1, 20), snapshotBytes(1, 10), 'a new snapshot under a ref that was used before')
  },
  'a snapshot that no write points to does not replace the one in use': async (use) => {
    const history = await writeHistoryOf(use)
    const open = await use.open()
    for (const { batch } of history.slice(0, 4)) await perform(open, batch)
    await store(open, snapshotOf(history, 2, 100))
    use.abandon()
    await use.find(history[3]!.after, 'after a crash between a snapshot and its write')
  },
  'two snapshots are stored in turns, and bytes that were read do not change': async (use) => {
    const history = await writeHistoryOf(use)
    const open = await use.open()
    const refs = [1, 10]
    const size = 120
    const pieces = refs.flatMap((ref) => piecesOf(snapshotOf(history, ref, size), 10))
    for (const piece of pieces.sort((a, b) => a.offset - b.offset)) await done(open.snapshots.store(piece))
    const read = await Promise.all(refs.map((ref) => bytesOf(open, ref, size)))
    for (const [i, ref] of refs.entries()) sameBytes(read[i]!, snapshotBytes(ref, size), `snapshot ${ref}`)
    await done(open.snapshots.discard([snapshotRef(1)]))
    sameBytes(await bytesOf(open, 10, size), snapshotBytes(10, size), 'snapshot 10, after snapshot 1 was discarded,')
  },
  'a discarded snapshot gives its room back': async (use) => {
    const history = await writeHistoryOf(use)
    const open = await use.open()
    await store(open, snapshotOf(history, 1, 4 * heldBackBytes), 100_000)
    const full = open.sizeBytes()
    await done(open.snapshots.discard([snapshotRef(1), snapshotRef(2)]))
    same(full - open.sizeBytes() >= 4 * heldBackBytes, true, 'that the room is free')
  },
}

/** Each scenario runs twice: a restart shows what was stored wrongly, and hides what was cached wrongly. */
const scenarioTests = (subject: string, batches: () => ReadonlyArray<WriteBatch>): StorageTests => ({
  [`it keeps ${subject}, with a crash after each write`]: async (use) => {
    await use.writeEach(await writeHistoryOf(use, batches()), () => use.abandon(), 'abandoned')
  },
  [`it keeps ${subject}, written in one run`]: async (use) => {
    const history = await writeHistoryOf(use, batches())
    const open = await use.open()
    for (const { batch } of history) await perform(open, batch)
    await use.close()
    await use.find(history.at(-1)!.after, 'at the end')
  },
})

const scenarios: StorageTests = Object.fromEntries(
  Object.entries(storageScenarios).flatMap((scenario) => Object.entries(scenarioTests(...scenario))),
)

export const everyStorage: StorageTests = { ...writes, ...scenarios, ...snapshots }

const runNow = (open: OpenStorage): Run => {
  holds(open.run !== undefined, 'it has an incarnation and no `run`: the others could not tell it from a copy')
  return open.run!()
}

/** For storages that have a name of their own, and for those that have none. */
export const incarnations = (has: boolean): StorageTests =>
  has
    ? {
        'it has an incarnation that stays, and each opening is a new run that counts its writes': async (use) => {
          const [first, second] = await writeHistoryOf(use)
          const open = await use.open()
          const { incarnation } = open.recovered
          same(/^[0-9a-f]{32}$/.test(incarnation ?? ''), true, 'that `incarnation` has 32 hexadecimal digits')
          const began = runNow(open)
          await perform(open, first!.batch)
          await perform(open, second!.batch)
          const then = runNow(open)
          same([then.number, then.nonce], [began.number, began.nonce], 'the number and the nonce in one run')
          holds(then.written > began.written, 'a write does not count in `run().written`')
          await use.close()
          const again = await use.open()
          const next = runNow(again)
          same(again.recovered.incarnation, incarnation, 'the incarnation of the next run')
          holds(next.number > then.number && next.nonce !== then.nonce, 'the next run has the number or the nonce of the last one')
          holds(next.found >= then.written, `the next run found ${next.found} writes, and ${then.written} were acknowledged`)
        },
        'it remembers the last runs of the other servers': async (use) => {
          const open = await use.open()
          holds(open.remember !== undefined, 'it has an incarnation and does not `remember` the runs of the others')
          const lastRuns = ['n2', 'n3'].map((id, i): LastRun => ({ id: nodeId(id), incarnation: digits(i) as Incarnation, run: runOf(i) }))
          await done(open.remember!(lastRuns))
          use.abandon()
          same((await use.open()).recovered.lastRuns, lastRuns, 'the last runs of the others')
        },
      }
    : {
        'it has no incarnation, no runs and no memory of the runs of the others': async (use) => {
          const open = await use.open()
          const has = [open.recovered.incarnation ?? null, open.run === undefined, open.remember === undefined]
          same(has, [null, true, true], 'a storage without a name')
        },
      }

const digits = (i: number): string => `${i}`.repeat(32)
const runOf = (i: number): Run => ({ number: i + 1, nonce: digits(i + 5), found: i, written: i + 5 })
