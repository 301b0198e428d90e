import { concat, type Observable } from 'rxjs'
import type { Handles } from './handles.js'
import { encodeIdentity, encodeIdentityCopy, type Identity } from './identity.js'
import { identityCopy, identityFile } from './layout.js'
import { replaceFile } from './replaceFile.js'

/**
 * Gives a data directory a higher format. When this completes, a build that reads only earlier formats refuses the
 * directory, whichever identity file it reads. Do this before the first write that such a build cannot read: it would
 * skip that write, and its next snapshot would drop it. After a crash between the two files, the next start takes the
 * higher format for both.
 */
export const raiseFormat = (handles: Handles, directory: string, identity: Identity, format: number): Observable<never> =>
  concat(
    replaceFile(handles, identityCopy(directory), encodeIdentityCopy(identity, format)),
    replaceFile(handles, identityFile(directory), encodeIdentity(identity, format)),
  )
