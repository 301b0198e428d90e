import { concat, defer, finalize, mergeMap, type Observable, of } from 'rxjs'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import { openWithoutIdentity, type OpenDisk } from './openDirectory.js'
import type { FileSystem } from './fileSystem.js'
import { handlesOn } from './handles.js'
import type { Identity } from './identity.js'
import { lastly } from './lastly.js'
import { begin, makeEmpty, writeIdentity } from './newDirectory.js'

/**
 * Makes the data directory of a new cluster that does not begin empty. `fill` writes into it, and the identity file is
 * written last. So after a crash the directory is complete, or it is `NotBootstrapped`.
 */
export const makeFilled = (
  directory: string,
  identity: Identity,
  configuration: Configuration,
  fill: (disk: OpenDisk) => Observable<never>,
  fileSystem: FileSystem,
): Observable<Identity> =>
  defer(() => {
    const handles = handlesOn(fileSystem)
    const filled = defer(() => openWithoutIdentity(directory, identity, fileSystem)).pipe(
      mergeMap((disk) => fill(disk).pipe(lastly(() => disk.close()))),
    )
    return concat(
      makeEmpty(handles, directory),
      begin(handles, directory, identity, configuration),
      filled,
      writeIdentity(handles, directory, identity),
      of(identity),
    ).pipe(
      lastly(() => handles.release()),
      finalize(() => handles.release()),
    )
  })
