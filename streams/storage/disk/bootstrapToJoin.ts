import type { Observable } from 'rxjs'
import { noMembers } from '../../../src/raft/state/configuration.js'
import { known } from '../../../src/options/given.js'
import { type Bootstrap, makeDirectory, newIdentity } from './bootstrap.js'
import { type FileSystem, nodeFileSystem } from './fileSystem.js'
import type { Identity } from './identity.js'

/** The contents of the data directory of a server that will join a running cluster. */
export type BootstrapToJoin = Omit<Bootstrap, 'configuration'>

/**
 * Makes the data directory of a server that will join a cluster (§6). The server knows no members, so it never stands
 * for election. It waits until a leader calls it. A leader does so once the server is added: `changeMembership({ add:
 * [{ id, peerAddress }] })`. The leader's entries, or its snapshot, give it the configuration.
 *
 * Errors: as `bootstrap`. Throws `InvalidOption` if `id`, `clusterId` or `incarnation` is not a valid name.
 *
 * @example
 * bootstrapToJoin('./data/n4', { id: 'n4', clusterId: 'demo' }).subscribe(({ incarnation }) => console.log(incarnation))
 */
export const bootstrapToJoin = (
  directory: string,
  options: BootstrapToJoin,
  fileSystem: FileSystem = nodeFileSystem,
): Observable<Identity> => makeDirectory(directory, newIdentity(known(options, ['id', 'clusterId', 'incarnation'])), noMembers, fileSystem)
