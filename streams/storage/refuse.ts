import { type Observable, throwError } from 'rxjs'
import type { StorageError } from './storage.js'

/** Fails with `error`, a plain value: it can be compared, recorded and sent. */
export const refuse = (error: StorageError): Observable<never> => throwError((): unknown => error)
