import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from '@jest/globals'
import { BehaviorSubject, lastValueFrom } from 'rxjs'
import { anonymous } from '../../../../src/products/kv/command.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { digest, encodeSnapshot } from '../../../../src/products/kv/snapshot.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import { apply } from '../../../../src/products/kv/apply.js'
import { logIndex, term } from '../../../../src/raft/ids.js'
import { defaultClock } from '../../../../streams/server/options/options.js'
import type { ApplyMsg } from '../../../../streams/stateMachine/stateMachine.js'
import { OpenState } from '../../../../streams/products/kv/disk/openState.js'
import { limits, type Log, runDivision } from '../divisionModel.js'

const root = mkdtempSync(join(tmpdir(), 'rxraft-division-'))
afterAll(() => rm(root, { recursive: true }))

/** A store on a disk, beside a twin in memory. It takes turns: a write, a crash, and a snapshot of a leader. */
const logOnDisk = async (wrong: string[]): Promise<Log & { readonly close: () => Promise<void> }> => {
  const directory = mkdtempSync(join(root, 'state-'))
  const store$ = new BehaviorSubject(emptyStore(limits))
  const fail = (reason: unknown): void => void wrong.push(String(reason))
  const lifetime = { untilSpace: <A>(work: () => Promise<A>) => work(), progress: () => () => undefined, warn: fail, stop: fail }
  const open = (): Promise<OpenState> => OpenState.open(directory, { limits, scheduler: defaultClock }, store$, lifetime)
  const log: ApplyMsg[] = []
  let [state, twin, restarts] = [await open(), emptyStore(limits), 0]
  const compare = (): void => {
    if (digest(store$.value) !== digest(twin)) fail(`the disk has another store at entry ${log.length}`)
  }
  async function* pieces(): AsyncGenerator<Uint8Array> {
    yield await Promise.resolve(encodeSnapshot(twin))
  }
  return {
    store: () => store$.value,
    execute: async (command, caller = anonymous) => {
      const entry = { index: logIndex(log.length + 1), term: term(1), command: encodeRequest({ caller, command }) }
      log.push(entry)
      twin = apply(twin, entry.index, entry.command).store
      return (await lastValueFrom(state.apply([entry])))[0]!
    },
    restart: async () => {
      compare()
      if (++restarts % 3 === 1) await lastValueFrom(state.sync())
      else if (restarts % 3 === 0) await lastValueFrom(state.replace(pieces()))
      else {
        await state.close()
        state = await open()
        await lastValueFrom(state.apply(log.slice(store$.value.appliedIndex)))
      }
      compare()
    },
    close: () => state.close(),
  }
}

// More: SEEDS=3,4,5 npm run jest -- test/products/kv/disk/divisionOnDisk.test.ts
it.each((process.env['SEEDS'] ?? '0,1').split(',').map(Number))(
  'a division between stores on disks is that between stores in memory: seed %p',
  async (seed) => {
    const wrong: string[] = []
    const logs = [await logOnDisk(wrong), await logOnDisk(wrong)] as const
    await runDivision(seed, (check, why) => wrong.push(`${check}: ${why}`), [...logs])
    for (const log of logs) await log.restart().then(log.close)
    expect([...new Set(wrong)]).toEqual([])
  },
  60_000,
)
