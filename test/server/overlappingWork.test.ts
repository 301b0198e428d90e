import { describe } from '@jest/globals'
import { overlappingWork } from '../harnesses/mutations/scenarios/overlappingWork.js'
import { findsNothing } from '../harnesses/mutations/withoutMistake.js'

describe('the work of leaders that overlap', () => {
  findsNothing(overlappingWork, 12)
})
