import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { emptyLedger, firstSeedOf, type LedgerLine, ledgerOf, openLedger, writeLedger } from '../../cli/sim/ledger.js'
import { commandFor, passed } from '../../cli/sim/one.js'
import { played } from '../../cli/sim/played.js'
import { runOptionsOf, simulateOptionsOf, simulatorFor } from '../../cli/sim/run.js'
import type { FaultName } from '../../streams/testing/simulate/faults/index.js'
import { simSettings } from '../../cli/sim/options.js'
import { simLine } from '../../cli/sim/progress.js'
import type { RunReport } from '../../cli/sim/report.js'
import { add, metricsOf, linearizableOf, nothing, withoutEffect } from '../../cli/sim/tally.js'
import type { CommandCall } from '../../cli/command.js'
import { exitCodeOf } from '../../cli/outcome.js'

const run = (fields: Partial<RunReport> = {}): RunReport => ({
  seed: 1,
  hash: '0123456789abcdef',
  simulatedMs: 1_800_000,
  steps: 1_000,
  elections: 3,
  commits: 200,
  operations: 100,
  linearizable: { checked: 90, unknown: 10 },
  recoveries: 5,
  faults: { drop: { asked: 2, effective: 1 }, reset: { asked: 1, effective: 0 } },
  violation: null,
  cpuMs: 1_500,
  ...fields,
})

const asked = (options: CommandCall['options']) => simSettings({ args: [], options, settings: {}, json: false, io: undefined as never })

describe('the sum of many runs', () => {
  const tally = [run(), run({ seed: 2, cpuMs: 500 })].reduce(add, nothing)

  it('is added up', () => {
    expect(metricsOf(tally)).toEqual({
      hours: 1,
      speed: 1_800,
      seeds: 2,
      violations: 0,
      faults: { drop: { asked: 4, effective: 2 }, reset: { asked: 2, effective: 0 } },
      operations: 200,
      linearizable: { checked: 180, unknown: 20 },
      elections: 6,
      commits: 400,
      recoveries: 10,
      steps: 2_000,
    })
  })

  it('names the faults that never had an effect', () => expect(withoutEffect(tally)).toEqual(['reset']))

  it('says how many operations are linearizable, and for how many that is unknown', () => {
    expect(linearizableOf({ checked: 1_200, unknown: 0 })).toBe('1,200 are linearizable')
    expect(linearizableOf(tally.linearizable)).toBe('180 are linearizable and 20 unknown: too many at the same time for the search')
  })

  it('is neither done nor refused if that is unknown: it exits with 3, and prints the same', () => {
    const outcome = passed(tally, 'the summary\n', metricsOf(tally))
    expect(exitCodeOf(outcome)).toBe(3)
    expect(outcome).toMatchObject({
      reason: 'LinearizabilityUnknown',
      message: expect.stringMatching(/^the summary\nIt is unknown whether 20 operations are linearizable: /),
      details: { linearizable: { checked: 180, unknown: 20 }, violations: 0 },
    })
    const known = [run({ linearizable: { checked: 100, unknown: 0 } })].reduce(add, nothing)
    expect(passed(known, 'the summary\n', metricsOf(known))).toEqual({ _tag: 'Done', text: 'the summary\n', details: metricsOf(known) })
  })

  it('is shown in one line, however narrow', () => {
    const reached = { tally, part: 0.25, partBefore: 0, elapsedMs: 30_000 }
    expect(simLine(reached, 140)).toBe(
      ` 25 % ${'█'.repeat(10)}${'░'.repeat(30)}  1.0 h  2 seeds  1,800× per core  6 elections  400 commits  0 violations  1 min 30 s left`,
    )
    expect(simLine(reached, 90)).toBe(' 25 % 1.0 h  2 seeds  1,800× per core  400 commits  0 violations  1 min 30 s left')
    expect(simLine(reached, 50)).toBe(' 25 % 1.0 h  0 violations  1 min 30 s left')
    expect(simLine(reached, 20)).toBe(' 25 % 0 violations')
    expect(simLine({ ...reached, partBefore: 0.2 }, 50)).toBe(' 25 % 1.0 h  0 violations  7 min 30 s left')
    for (const columns of [0, 1, 10, 40, 80]) expect(simLine(reached, columns).length).toBeLessThanOrEqual(Math.max(0, columns - 1))
  })
})

describe('the ledger', () => {
  const line = (fields: Partial<LedgerLine>): string =>
    JSON.stringify({ commit: 'abc', firstSeed: 1, seeds: 30, hours: 1.5, operations: 1, violations: 0, ...fields })

  it('knows its hours, its commits, and the next seed', () => {
    const text = `${line({})}\n${line({ commit: 'def', firstSeed: 31, seeds: 10, hours: 0.5 })}\n`
    expect(ledgerOf(text)).toEqual(either.right({ hours: 2, nextSeed: 41, commits: ['abc', 'def'], violation: null }))
    expect(ledgerOf('')).toEqual(either.right(emptyLedger))
  })

  it('continues after seeds that were begun but not finished', () => {
    expect(ledgerOf(line({ nextSeed: 33 }))).toMatchObject({ right: { nextSeed: 33 } })
  })

  it('never has a seed run twice', () => {
    const ledger = { ...emptyLedger, nextSeed: 41 }
    const firsts = [null, 7, 90].map((firstSeed) => firstSeedOf({ until: true, firstSeed }, ledger))
    expect([...firsts, firstSeedOf({ until: false, firstSeed: 7 }, ledger)]).toEqual([41, 41, 90, 7])
  })

  it('remembers a violation', () => {
    const bad = line({ violations: 1, repeat: 'rxraft sim --seed 3 --explain' })
    expect(ledgerOf(`${line({})}\n${bad}\n${line({})}`)).toMatchObject({
      right: { violation: { repeat: 'rxraft sim --seed 3 --explain' } },
    })
  })

  it.each(['no JSON', '{"hours":"many"}', '{"hours":-1,"firstSeed":1,"seeds":1}', 'null', '7'])(
    'is not taken from what is none, and says where: %s',
    (text) => {
      expect(ledgerOf(`${line({})}\n${text}\n`)).toEqual(either.left('line 2 is not an account of a simulation'))
    },
  )

  it('is opened before any work, and gets lines of its own', () => {
    const directory = mkdtempSync(join(tmpdir(), 'rxraft-ledger-'))
    try {
      const file = join(directory, 'sim.ledger')
      expect(openLedger(directory)).toMatchObject({ left: expect.stringContaining('cannot be written: EISDIR') })
      expect(openLedger(join(directory, 'none', 'sim.ledger'))).toMatchObject({
        left: expect.stringContaining('cannot be written: ENOENT'),
      })
      expect(openLedger(file)).toEqual(either.right(emptyLedger))
      writeFileSync(file, line({})) // The last line has no line end, as some editors leave it.
      writeLedger(file, JSON.parse(line({ firstSeed: 31 })) as LedgerLine)
      expect(openLedger(file)).toMatchObject({ right: { hours: 3, nextSeed: 61 } })
    } finally {
      rmSync(directory, { recursive: true })
    }
  })
})

describe('the options of rxraft sim', () => {
  it('have defaults', () => {
    expect(asked({})).toMatchObject({ right: { hours: 1, forMs: 120_000, seed: null, until: false, ledger: null, twice: false } })
  })

  it('have a ledger with --until', () => {
    expect(asked({ until: '39420h' })).toMatchObject({ right: { hours: 39_420, until: true, ledger: 'rxraft-sim.ledger' } })
  })

  it.each<readonly [CommandCall['options'], unknown]>([
    [{ hours: 'many' }, '--hours is "many", not a number of hours above 0'],
    [{ hours: '0' }, '--hours is "0", not a number of hours above 0'],
    [{ minutes: '0' }, '--minutes is "0", not a number of minutes above 0'],
    [{ seed: '-1' }, '--seed is "-1", not a whole number from 0 to 999,999,999,999,999'],
    [{ firstSeed: 'x' }, '--first-seed is "x", not a whole number from 0 to 999,999,999,999,999'],
    [{ seeds: '0' }, '--seeds is "0", not a whole number from 1 to 999,999,999,999,999'],
    [{ forMs: '0' }, '--for-ms is "0", not a whole number from 1 to 999,999,999,999,999'],
    [{ servers: '12' }, '--servers is "12", not a whole number from 3 to 9'],
    [{ servers: '2' }, '--servers is "2", not a whole number from 3 to 9'],
    [{ operations: 'many' }, '--operations is "many", not a whole number from 1 to 999,999,999,999,999'],
    [{ clients: '0' }, '--clients is "0", not a whole number from 1 to 10,000'],
    [{ workload: 'raft' }, '--workload is "raft", not kv or store or registers'],
    [{ disk: 'tape' }, '--disk is "tape", not real or memory'],
    [{ faults: 'crash,flood' }, expect.stringMatching(/^--faults has "flood", which is none of drop, duplicate, /)],
    [{ faults: 'flippedBit', disk: 'memory' }, '--faults flippedBit needs files: leave out --disk memory'],
    [{ workers: '0' }, expect.stringMatching(/^--workers is "0", not a whole number from 1 to \d+$/)],
    [{ workers: '100000' }, expect.stringMatching(/^--workers is "100000", not a whole number from 1 to \d+$/)],
    [{ explain: true }, '--explain tells one run: say which, with --seed <N>'],
    [{ seed: '7', twice: true }, '--twice does not go with --seed, which is one run: for one with it, --first-seed 7 --seeds 1'],
    [{ seed: '7', firstSeed: '9' }, '--first-seed does not go with --seed, which is one run: for one with it, --first-seed 7 --seeds 1'],
  ])('and are refused if they make no sense: %p', (options, message) => {
    expect(asked(options)).toMatchObject({ left: { _tag: 'Usage', message } })
  })

  it('can be repeated as a command', () => {
    const fromTheSeed = { servers: null, operationsPerSecond: null, clients: null, disk: null, workload: null, faults: null }
    expect(commandFor({ forMs: 120_000, ...fromTheSeed }, 29)).toBe('rxraft sim --seed 29 --for-ms 120000')
    const chosen = { servers: 3, operationsPerSecond: 2_000, clients: 20, disk: 'real', workload: 'kv', faults: ['crash', 'drop'] } as const
    expect(commandFor({ forMs: 5_000, ...chosen }, 29)).toBe(
      'rxraft sim --seed 29 --for-ms 5000 --servers 3 --ops-per-second 2000 --clients 20 --disk real --workload kv --faults crash,drop',
    )
  })

  it('choose the disk: the real one for every fourth seed, and wherever a bit is to flip', () => {
    const hasFiles = (seed: number, faults: ReadonlyArray<FaultName>) => simulateOptionsOf(seed, { forMs: 1, faults }).disk !== undefined
    expect([1, 2, 3, 4].map((seed) => hasFiles(seed, ['blackout']))).toEqual([false, false, false, true])
    expect([1, 2, 3, 4].map((seed) => hasFiles(seed, ['blackout', 'flippedBit']))).toEqual([true, true, true, true])
  })

  it('choose the workload; every third seed runs the key/value service by default', () => {
    const service = simulatorFor(0, 'kv')
    expect([1, 2, 3, 4].map((seed) => simulatorFor(seed) === service)).toEqual([true, false, false, true])
    expect(new Set([service, simulatorFor(1, 'registers'), simulatorFor(1, 'store')]).size).toBe(3)
  })

  it('choose the disk; every fourth seed has the real one by default', () => {
    const isReal = (seed: number, options: CommandCall['options']): boolean => {
      const settings = asked(options)
      return either.isRight(settings) && 'disk' in simulateOptionsOf(seed, runOptionsOf(settings.right))
    }
    expect([4, 5, 6, 7, 8].map((seed) => isReal(seed, {}))).toEqual([true, false, false, false, true])
    expect([isReal(5, { disk: 'real' }), isReal(4, { disk: 'memory' })]).toEqual([true, false])
  })
})

describe('a run of the playground', () => {
  const play = (options: CommandCall['options']) => played({ args: [], options, settings: {}, json: false, io: undefined as never })
  const link = '#seed=7&servers=3&until=1500&1000.crash.n1'

  it('gives the same hash from a link and from a file', () => {
    const directory = mkdtempSync(join(tmpdir(), 'rxraft-script-'))
    try {
      const file = join(directory, 'run.txt')
      writeFileSync(file, 'seed=7\nservers=3\nuntil=1500\n1000 crash n1\n')
      const run = play({ link: `https://example.org/playground/${link}` })
      expect(run).toMatchObject({
        _tag: 'Done',
        details: { seed: 7, simulatedMs: 1_500, actions: 1, hash: expect.stringMatching(/^[0-9a-f]{16}$/) },
      })
      expect(play({ script: file, json: true })).toEqual(run)
      writeFileSync(file, 'é'.repeat(150_000))
      expect(play({ script: file })).toMatchObject({ reason: 'ScriptUnusable', message: expect.stringContaining('more than 200000 bytes') })
      expect(play({ script: directory })).toMatchObject({ _tag: 'Refused', reason: 'ScriptUnusable' })
    } finally {
      rmSync(directory, { recursive: true })
    }
  })

  it('says what to do with options that do not fit', () => {
    expect(play({})).toBeNull()
    expect(play({ link: 'seed=x' })).toMatchObject({ _tag: 'Usage', message: expect.stringContaining('seed: must be a whole number') })
    expect(play({ link, forMs: '10' })).toMatchObject({ message: '--for-ms does not go with a run of the playground: leave it out' })
    expect(play({ link, script: 'run.txt' })).toMatchObject({ message: '--link and --script are one run each: leave one out' })
  })
})
