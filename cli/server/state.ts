import { existsSync, readdirSync } from 'node:fs'
import { setFlagsFromString } from 'node:v8'
import { diskState } from '../../streams/products/kv/disk/diskState.js'
import type { KvState } from '../../streams/products/kv/server/state.js'
import { groupsDirectory, replicaDirectory, replicasAmong, stateDirectory } from '../../streams/storage/disk/layout.js'
import type { Notify } from '../../streams/storage/disk/notice.js'
import type { CommandError } from '../commandError.js'
import type { Settings } from '../config/settings.js'

/** Where the groups of a data directory keep their keys: undefined for the memory. A state on the disk stays there. */
export const stateIn = (directory: string, asked: Settings['state'], notify: Notify): KvState | undefined => {
  const isThere = statesIn(directory).some((state) => existsSync(state))
  if (asked === 'memory' && isThere) throw backToMemory(directory) as unknown as Error
  return asked === 'disk' || isThere ? diskState(undefined, { notify }) : undefined
}

/**
 * V8 lets a heap grow to four times what it holds. The keys are in buffers or on the disk, so it holds little, and
 * collections are cheap. With less than twice, they take a tenth of a busy server's time. A start reads the log into
 * the heap, and collections would only delay it.
 */
export const keepHeapSmall = (): void => void setTimeout(() => setFlagsFromString('--heap-growing-percent=100'), startMs).unref()
const startMs = 2_000

/** Where the groups in a data directory have their states, if these are on the disk. */
const statesIn = (directory: string): ReadonlyArray<string> => {
  const groups = groupsDirectory(directory)
  const replicas = existsSync(groups) ? replicasAmong(readdirSync(groups)) : []
  const here = [...replicas].flatMap(([group, { replica, isHere }]) => (isHere ? [replicaDirectory(directory, group, replica)] : []))
  return [directory, ...here].map(stateDirectory)
}

const backToMemory = (directory: string): CommandError => ({
  _tag: 'StateOnDisk',
  message: `The store in ${directory} is kept on the disk, and \`--state memory\` cannot read it there. Leave the flag out, or give this server a new data directory: it then gets everything from the others.`,
})
