import { describe, it } from '@jest/globals'
import { memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import { storageConformance } from '../../../streams/testing/conformance/storageConformance.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { configuration, incarnation } from '../../storage/values.js'
import { inLevel } from './level.js'
import { inMemory, onDisk } from './storages.js'

describe('memoryStorage', () => {
  storageConformance(it, inMemory)
})

describe('memoryStorage with a name, that takes 50 ms for each write of virtual time', () => {
  storageConformance(it, {
    make: () => {
      const scheduler = new VirtualScheduler()
      return {
        storage: memoryStorage(configuration, { writeMs: 50, scheduler, onAbandon: 'torn', random: () => 0.5, incarnation }),
        scheduler,
      }
    },
    hasIncarnation: true,
    survivesPowerLoss: false,
    limitMs: 60_000,
  })
})

describe('diskStorage', () => {
  storageConformance(it, onDisk)
})

describe('levelStorage', () => {
  storageConformance(it, inLevel)
})
