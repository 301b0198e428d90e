import { connect } from 'node:tls'
import { type Origin, originOf } from '../../streams/base/http/connector.js'
import type { Settings } from '../config/settings.js'
import { endpointsOf } from './withClient.js'

/** The time limit for an answer to the greeting of TLS. */
const greetingMs = 1_000

/** What to do if a server that gave no answer speaks HTTPS where HTTP was asked, or the other way round; else null. */
export const schemeHint = async (settings: Settings): Promise<string | null> => {
  const hints = await Promise.all(endpointsOf(settings).map((endpoint) => hintFor(originOf(endpoint))))
  return hints.find((hint) => hint !== null) ?? null
}

const hintFor = async (origin: Origin): Promise<string | null> => {
  const { host, port, isSecure } = origin
  const speaksTls = await greeted(origin)
  if (speaksTls === null || speaksTls === isSecure) return null
  return speaksTls
    ? `${host}:${port} speaks HTTPS: name the authority that signed its certificate (--ca FILE).`
    : `${host}:${port} speaks HTTP without TLS: leave out --ca and --cert, or write http:// before it in --endpoints.`
}

/** True if TLS answers there, false if something else does, null if nothing does. It sends no request. */
const greeted = ({ host, port }: Origin): Promise<boolean | null> =>
  new Promise((resolve) => {
    const socket = connect({ host, port, rejectUnauthorized: false, timeout: greetingMs })
    const end = (speaksTls: boolean | null) => (): void => {
      socket.destroy()
      resolve(speaksTls)
    }
    socket.once('secureConnect', end(true)).once('timeout', end(null))
    // An alert belongs to TLS: the server wants other ciphers, or a certificate.
    socket.on('error', ({ code = '' }: NodeJS.ErrnoException) => end(code.startsWith('ERR_SSL') ? code.includes('ALERT') : null)())
  })
