import { fn, optional, record, scheduler, text, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import type { Observable } from 'rxjs'
import type { HostStorage } from '../hostStorage.js'
import type { Storage } from '../storage.js'
import { DirectoryLock } from './directoryLock.js'
import { GroupDirectories } from './groupDirectories.js'
import type { DiskOptions, OpenDisk } from './openDirectory.js'

export type { DiskOptions, OpenDisk } from './openDirectory.js'

/** A storage in a directory. */
export interface DiskStorage extends Storage {
  /** Reads the data. Fails if it is damaged or in use. */
  open(): Observable<OpenDisk>
}

/** A checksum covers an offset of 32 bits, and a segment is read as a whole. */
const maxSegmentBytes = 2 ** 30

/**
 * Figure 2's persistent state in `directory`, which `bootstrap` made. It has a segmented write-ahead log with
 * checksums, and makes one durable write for each batch. Term and vote stand a second time in a file of their own.
 * Snapshots (§7) are files too; the log drops the segments that they replace.
 *
 * Opening locks the directory, reads all of it, and cuts off the incomplete end of a write that a crash interrupted.
 * `open()` fails with `NotBootstrapped`, `WrongIdentity`, `Locked`, `Unreadable`, `Corrupt`, `Unsupported`,
 * `StorageFull` or `StorageFailed`. The last two may also come from `write`, and then nothing more is written.
 * Unsubscribing stops everything at once, as a crash would. The next `open()` waits until the call that was in flight
 * has returned.
 *
 * By itself it is the storage of group 0. With `createHost` the groups of a machine share the directory.
 *
 * On Linux the lock has a Unix socket in the directory, which a killed process leaves behind. `cp -a` and `tar` can
 * copy such a directory. Node's `fs.cp` refuses sockets, so give it `filter: (path) => !path.endsWith('.sock')`.
 *
 * @example
 * createRaft({ id: 'n1', network, storage: diskStorage('./data/n1', { id: 'n1' }) })
 */
export const diskStorage = (directory: string, options: DiskOptions = {}): DiskStorage & HostStorage => {
  const resolved = checked(options, { segmentBytes: 64 << 20, growBytes: 1 << 20 }, checks)
  const lock = new DirectoryLock(directory)
  const groups = new GroupDirectories(lock, resolved)
  const open = (): Observable<OpenDisk> => groups.openFirst()
  return {
    open,
    group: (group, founders) => (group === 0 ? { open } : { open: () => groups.open(group, founders) }),
    groups: () => groups.list(),
    remove: (group) => groups.remove(group),
    replace: (group, configuration, fill) => groups.replace(group, configuration, fill),
  }
}

const checks = {
  id: optional(text),
  clusterId: optional(text),
  segmentBytes: whole(1, maxSegmentBytes),
  growBytes: whole(1, maxSegmentBytes),
  markAfterMs: optional(whole()),
  scheduler: optional(scheduler),
  fileSystem: optional(record),
  notify: optional(fn),
}
