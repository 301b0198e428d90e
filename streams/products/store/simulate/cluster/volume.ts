import { lastValueFrom } from 'rxjs'
import type { NodeId } from '../../../../../src/raft/ids.js'
import { restoreFrom } from '../../../../replica/backup/restore.js'
import { diskStorage } from '../../../../storage/disk/diskStorage.js'
import type { FileSystem } from '../../../../storage/disk/fileSystem.js'
import { inMemory } from '../../../../storage/disk/largeBytes.js'
import { SimulatedDirectory } from '../../../../storage/simulated/simulatedDirectory.js'
import { SimulatedFiles, simulatedPath } from '../../../../storage/simulated/simulatedFiles.js'
import { recoverCluster } from '../../../recovery/recoverCluster.js'
import { atOnce } from '../../../../testing/simulate/decay.js'
import { HistoryReader } from '../checks/reader.js'

/** The data directory of a replica, and the position of its reader. */
export interface Volume {
  readonly directory: SimulatedDirectory
  readonly reader: HistoryReader
}

export const emptyVolume = (): Volume => ({ directory: new SimulatedDirectory(), reader: new HistoryReader() })

export const copyOf = ({ directory }: Volume): Volume => ({ directory: directory.copy(), reader: new HistoryReader() })

/** The first volume of a new history, and the last index that it has from the former one. */
export interface FirstVolume {
  readonly volume: Volume
  readonly inheritedIndex: number
}

export const restoredVolume = async (id: NodeId, backup: Uint8Array): Promise<FirstVolume> => {
  const volume = emptyVolume()
  const { index } = await restoreFrom(inMemory(backup), { id, data: simulatedPath }, filesOf(volume))
  return { volume, inheritedIndex: index }
}

export const recoveredVolume = async (survivor: Volume): Promise<FirstVolume> => {
  const volume = emptyVolume()
  const from = diskStorage(simulatedPath, { fileSystem: filesOf(copyOf(survivor)) })
  const { former } = await lastValueFrom(recoverCluster(simulatedPath, { from }, filesOf(volume)))
  return { volume, inheritedIndex: former.lastIndex }
}

/** The operator's tools meet no fault, and take no time. */
export const filesOf = ({ directory }: Volume): FileSystem =>
  new SimulatedFiles(directory, false, (call) => queueMicrotask(() => atOnce(call))).fileSystem
