import * as fc from 'fast-check'

/*
 * Runs before each test file. Properties have the same examples each time, so a change cannot fail by bad luck.
 * `SEED=$RANDOM npm run test:all` tries others.
 */
fc.configureGlobal({ seed: Number(process.env['SEED'] ?? 1) })
