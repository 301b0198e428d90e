import { describe } from '@jest/globals'
import { commandLine } from './scenarios/commandLine.js'
import { findsNothing } from './withoutMistake.js'

describe('without a mistake', () => {
  findsNothing(commandLine, 1)
})
