import { either } from 'fp-ts'
import { map, type Observable, of } from 'rxjs'
import type { HttpAnswer } from '../../../base/http/answer.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { logIn, type Login } from '../auth/logIn.js'
import { answerTo } from './rights.js'
import type { Asked } from './route.js'
import { withoutToken } from './users.js'

/*
 * Prometheus cannot log in, and a token of the store expires. So `/metrics` also takes a name and a password (RFC
 * 7617). They are checked here and need no leader, because metrics matter most during an outage.
 */

/** The name and the password of a request for the metrics; null if it is none, or has none. */
export const scraperOf = ({ route, req }: Asked): Login | null => {
  const [, encoded] = (route.path === '/metrics' && /^Basic +(\S+)$/i.exec(req.headers.authorization ?? '')) || []
  const [, name, password = ''] = /^([^:]*):(.*)$/s.exec(Buffer.from(encoded ?? '', 'base64').toString()) ?? []
  return name === undefined ? null : { name, password }
}

/** Emits once: the refusal of this user, or null. The password of a user of `--users` is its token. */
export const refusedScraper = ({ context }: Asked, login: Login): Observable<HttpAnswer | null> => {
  const { access, users, options } = context
  if (users.auth().isEnabled)
    return logIn(() => ({ auth: users.auth() }), login, wallNowOf(options.scheduler)).pipe(
      map((token) => (either.isLeft(token) ? withoutToken(token.left) : null)),
    )
  const isKnown = access.isOpen || access.knows(login.name, login.password)
  return of(isKnown ? answerTo(access.denial(login.password, 'read')) : withoutToken('AuthFailed'))
}
