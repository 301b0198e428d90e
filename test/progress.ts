import type { Observable } from 'rxjs'

/** The events of a call with its refusal as a value, as the library reads them. Any other stream stays as it is. */
export const progressOf = <T>(stream$: Observable<T>): Observable<T> => (stream$ as { progress$?: Observable<T> }).progress$ ?? stream$
