import { either } from 'fp-ts'
import * as t from 'io-ts'
import { randomBytes } from 'node:crypto'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { defer, finalize, from, ignoreElements, map, merge, NEVER, type Observable, type SchedulerLike } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import { Address } from '../../../src/raft/state/address.js'
import type { AdmitAdmin } from '../../network/tcp/options.js'
import { adminPort } from './adminPort.js'

/*
 * A replica with `peers: 'local'`, or with its own network and no `listen`, has no port. For the command line it
 * listens at a free port of loopback, with a random secret. Both stand in a file in its data directory, which only its
 * user may read.
 */

export const LocalPort = t.type({ address: Address, secret: t.string })
export type LocalPort = t.TypeOf<typeof LocalPort>

/** The dot hides it from watchers such as nodemon, which would restart the program each time that it is written. */
export const localPortFile = (data: string): string => join(data, '.command-line.json')

export interface LocalPortOptions {
  readonly id: NodeId
  readonly cluster: string
  readonly data: string
  readonly scheduler: SchedulerLike
  readonly admitAdmin: AdmitAdmin
}

/** Serves the command line while it is subscribed. Emits once, when the file is written. */
export const servingLocally = ({ id, cluster, data, scheduler, admitAdmin }: LocalPortOptions): Observable<void> =>
  defer(() => {
    const secret = randomBytes(32).toString('hex')
    const network = adminPort({ id, clusterId: cluster, listen: { host: '127.0.0.1', port: 0 }, secret, scheduler }, admitAdmin)
    const file = localPortFile(data)
    const remove = (): void => rmSync(file, { force: true })
    const publish = (address: Address): void => {
      remove() // A file that exists would keep its mode.
      writeFileSync(file, JSON.stringify({ address, secret } satisfies LocalPort), { mode: 0o600, flag: 'wx' })
    }
    return merge(network.listening$.pipe(map(publish)), from(network(NEVER)).pipe(ignoreElements())).pipe(
      finalize(() => either.tryCatch(remove, String)), // A file that stays names a secret that opens nothing.
    )
  })
