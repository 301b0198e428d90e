import { expect, it } from '@jest/globals'
import { firstValueFrom, throwError } from 'rxjs'
import { ClientError } from '../../../../streams/products/kv/client/outcome.js'
import { present } from '../../../../streams/products/kv/client/watch.js'

it.each([
  ['PermissionDenied', 'Denied'],
  ['UserEmpty', 'Denied'],
  ['AuthOldRevision', 'Disconnected'],
] as const)('a watch from now on whose first read is refused with %s ends as %s', async (reason, _tag) => {
  const read$ = throwError(() => new ClientError({ _tag: 'Refused', refusal: { _tag: 'AuthRefused', reason }, message: 'why' }))
  await expect(firstValueFrom(present(read$, 1_000))).rejects.toMatchObject({ reason: { _tag, message: 'why' } })
})
