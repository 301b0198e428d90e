import type { CommandSpec } from '../command.js'

/** The options of one simulated cluster. */
const runOptions: CommandSpec['options'] = [
  ['--for-ms <MS>', 'simulated time of each cluster (default: 120,000)'],
  ['--workload <KIND>', 'kv: the key/value service; store: rxraft/store; registers: neither (default: kv for every third seed)'],
  ['--servers <N>', 'servers in each cluster, from 3 to 9 (default: 3, 5 or 7, by the seed)'],
  ['--ops-per-second <N>', 'rate of operations of all its clients together (default: 10)'],
  ['--clients <N>', 'clients of each cluster, each with one operation in flight (default: 5)'],
  ['--disk <KIND>', 'real: with the files of a server; memory: without (default: real for every fourth seed; always for the store)'],
  ['--faults <NAMES>', 'only these faults, as in blackout,flippedBit (default: all; each seed leaves some out)'],
]

/** `rxraft sim`, as `--help` describes it. */
export const simSpec: CommandSpec = {
  usage: 'sim',
  summary: 'test clusters under simulated faults',
  notes: [
    'It runs clusters of 3, 5 and 7 servers in virtual time, on all cores. The seed determines all random choices.',
    'It ends at the first violation, and prints the command that repeats it.',
    'It exits with 1 at a violation, and with 3 if some operations were too hard to check for linearizability.',
  ],
  examples: [
    'rxraft sim --hours 100',
    'rxraft sim --seed 29 --explain',
    'rxraft sim --until 39420h --ledger sim.ledger   # continues where it was interrupted',
  ],
  settings: [],
  options: [
    ['--hours <H>', 'simulated time of all clusters together (default: 1)'],
    ['--until <H>', 'the same, with the hours in the ledger included: 39420h'],
    ['--ledger <FILE>', 'file that counts the simulated hours (with --until, default: rxraft-sim.ledger)'],
    ['--minutes <M>', 'end after M minutes of real time'],
    ['--seeds <N>', 'end after N clusters'],
    ['--operations <N>', 'end when N operations were found linearizable'],
    ['--first-seed <N>', 'start with this seed (default: a random one. With --until, after those in the ledger)'],
    ['--seed <N>', 'run only this seed, in this process'],
    ['--explain', 'with --seed: reduce a failing run, and explain it step by step'],
    ['--twice', 'run every seed twice. Both runs must have the same history'],
    ...runOptions,
    ['--link <LINK>', 'run a link of the playground, and print the hash that the page shows'],
    ['--script <FILE>', 'run a file of the playground'],
    ['--workers <N>', 'processes (default: one for each core; at most four for each core)'],
  ],
  endsWithout: ['stdout', 'stderr'],
  load: async () => (await import('../commands/sim.js')).sim,
}

/** `rxraft draw`, as `--help` describes it. */
export const drawSpec: CommandSpec = {
  usage: 'draw [trace]',
  summary: 'draw a part of a simulation, or of a trace, as SVG',
  notes: [
    'It shows roles and terms, messages, disk writes, crashes, and the last applied index of each server.',
    'If there are too many messages for a picture, it suggests a shorter part.',
  ],
  examples: ['rxraft draw --seed 7 --from 0 --to 1000 > run.svg', 'rxraft draw trace.ndjson --to 1000 > run.svg'],
  settings: [],
  options: [
    ['--from <MS>', 'start of the picture (default: 0)'],
    ['--to <MS>', 'end of the picture (default: the end of the run)'],
    ['--seed <N>', 'simulate this seed, as `rxraft sim` does'],
    ...runOptions,
  ],
  endsWithout: ['stdout'],
  load: async () => (await import('../commands/draw.js')).draw,
}
