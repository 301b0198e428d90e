import { either } from 'fp-ts'
import { from, map, type Observable, of } from 'rxjs'
import { isOutvoted } from '../../../../src/products/service/hashCheck/hashCheck.js'
import { hashCheckIn } from '../../../../src/products/kv/snapshot.js'
import type { Identity } from '../../../storage/disk/identity.js'
import type { OpenStorage } from '../../../storage/storage.js'
import type { StateSummary } from './checkFile.js'

/** The hash check stands at the beginning of a snapshot. */
const beginningBytes = 1 << 20

/** True if a replica that does not run was outvoted: its state on the disk says so, or else its snapshot. */
export const wasOutvoted = (
  { identity, recovered, snapshots }: Pick<OpenStorage, 'recovered' | 'snapshots'> & { readonly identity: Identity },
  found: either.Either<unknown, StateSummary | null>,
): Observable<boolean> => {
  const state = either.isRight(found) ? found.right : null
  const { snapshot, incarnation = null } = recovered
  const check$ =
    state !== null || snapshot === null
      ? of(state?.hashCheck ?? null)
      : from(snapshots.read(snapshot.ref, 0, beginningBytes)).pipe(map(hashCheckIn))
  return check$.pipe(map((check) => isOutvoted(check, { id: identity.id, incarnation })))
}
