import { join } from 'node:path'
import { lastValueFrom } from 'rxjs'
import { bootstrap } from '../../../streams/storage/disk/bootstrap.js'
import { diskStorage } from '../../../streams/storage/disk/diskStorage.js'
import type { FileSystem } from '../../../streams/storage/disk/fileSystem.js'
import { memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import { simulatedPath } from '../../../streams/storage/simulated/simulatedFiles.js'
import type { StorageConformance } from '../../../streams/testing/conformance/storageConformance.js'
import { seededRandom } from '../../storage/lives.js'
import { ForgetfulDisk } from '../../storage/disk/powerLoss.js'
import { configuration, dataDirectory, edit, hasty, incarnation, segmentOne } from '../../storage/support.js'

/* The storages of rxraft, and what each promises. */

export const inMemory: StorageConformance = {
  make: () => ({ storage: memoryStorage(configuration) }),
  hasIncarnation: false,
  limitMs: 25_000,
  survivesPowerLoss: false,
  losingPower: () => {
    let storage = memoryStorage(configuration)
    return {
      storage: { open: () => storage.open() },
      losePower: () => {
        storage = memoryStorage(configuration)
      },
    }
  },
  failing: () => ({ storage: memoryStorage(configuration, { failAtWrite: 2 }), failNextWrite: () => undefined }),
}

const identity = { id: 'n1', clusterId: 'test', configuration, incarnation }

/** A data directory on a disk that loses what is not synced. `changed` may put a mistake into its file system. */
export const forgetful = async (changed: (fileSystem: FileSystem) => FileSystem = (same) => same) => {
  const disk = new ForgetfulDisk()
  await lastValueFrom(bootstrap(simulatedPath, identity, disk.fileSystem))
  const random = seededRandom(7)
  return {
    storage: diskStorage(simulatedPath, { fileSystem: changed(disk.fileSystem) }),
    losePower: () => disk.losePower(random),
    failNextWrite: () => disk.failSync(1),
  }
}

const damagedEntry = 'of a later version'

export const onDisk: StorageConformance = {
  make: async () => ({ storage: diskStorage(await dataDirectory(), { fileSystem: hasty, segmentBytes: 100_000 }) }),
  hasIncarnation: true,
  limitMs: 25_000,
  survivesPowerLoss: true,
  losingPower: () => forgetful(),
  failing: () => forgetful(),
  damaged: async () => {
    const directory = join(await dataDirectory())
    return {
      storage: diskStorage(directory, { fileSystem: hasty }),
      damage: () =>
        edit(segmentOne(directory), (bytes) => {
          bytes[bytes.indexOf(damagedEntry)]! ^= 1
          return bytes
        }),
    }
  },
}
