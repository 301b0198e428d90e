import type { CommandSpec } from '../command.js'

/** `rxraft lab`, as `--help` describes it. */
export const labSpec: CommandSpec = {
  usage: 'lab',
  summary: 'judge a Raft by the behaviours of the MIT 6.5840 lab',
  notes: [
    'Without --make it judges the Raft of this package. A `make` of yours takes what `make` of rxraft/lab takes, and gives',
    'an object with start, getState, snapshot, kill and receive.',
    'Time is virtual, also that of setTimeout, Date and Temporal: the seed decides everything, so a failure can be repeated.',
    'The transcript of the first failure is printed, with all that your code wrote to the console.',
  ],
  examples: [
    'rxraft lab --make ./myRaft.js',
    'rxraft lab --make ./myRaft.ts --test 3A       # TypeScript needs esbuild: npm install --save-dev esbuild',
    'rxraft lab --make ./myRaft.js --test BasicAgree --seed 17 --transcript',
    'rxraft lab --make ./myRaft.js --seeds 100',
    'rxraft lab --kv                               # the next lab: a key/value service',
    'rxraft lab --shards ./myShards.js             # the last lab: a shard controller and its groups',
  ],
  settings: [],
  options: [
    ['--make <FILE>', 'the file that exports your `make`'],
    ['--kv [FILE]', 'judge a key/value service: the file exports `startKvServer` and `makeClerk` (default: ours, over your `make`)'],
    [
      '--shards [FILE]',
      'judge a sharded service: the file exports `startShardCtrler`, `makeShardCtrlerClerk`, `startShardKv` and `makeShardKvClerk`',
    ],
    ['--test <NAMES>', 'only these behaviours, or parts of the lab: BasicAgree,3C'],
    ['--seed <N>', 'the seed of all random choices (default: 1)'],
    ['--seeds <N>', 'so many seeds, from --seed on: each failure, and the greatest figures'],
    ['--transcript', 'print the whole transcript of each run, with every request and reply'],
    ['--real', 'on the real clock, all at the same time'],
    ['--deadline <S>', 'seconds without a way back from your code, after which it has hung (default: 10)'],
    ['--jobs <N>', 'threads (default: one for each core; with --real, one for each behaviour)'],
  ],
  endsWithout: ['stdout', 'stderr'],
  load: async () => (await import('../commands/lab.js')).lab,
}
