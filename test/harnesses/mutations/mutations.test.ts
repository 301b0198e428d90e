import { describe } from '@jest/globals'
import { commandLine } from './scenarios/commandLine.js'
import { scenarios } from './scenarios/index.js'
import { findsNothing } from './withoutMistake.js'

describe('without a mistake', () => {
  /** Their histories are long, and other tests run them too. */
  const fewerSeeds: Readonly<Record<string, number>> = {
    shardRouter: 1,
    dividing: 1,
    dueRows: 2,
    'stale jobs': 2,
    activation: 4,
    erasure: 4,
    application: 1,
    'application with two versions': 1,
    'application with pages': 1,
    'application with logins': 1,
    'application that forgets': 1,
    'application with clocks': 1,
    'application with jobs': 1,
    'application with queries': 1,
    'application with stale rights': 1,
    'application with leaders': 1,
    'application with an operator': 1,
    'application with hand-overs': 1,
    'application with an archive': 3,
    'application with a failing sink': 1,
    'application with a hung sink': 2,
    'bans in a crowd': 1,
    'scan codecs': 1,
    'scan reducers': 1,
    shardMoves: 1,
    service: 2,
    'replicated store': 2,
    simulator: 4,
    'overlapping work': 1,
  }

  // That one has real sockets, and a file of its own.
  for (const scenario of scenarios) if (scenario !== commandLine) findsNothing(scenario, fewerSeeds[scenario.name] ?? 6)
})
