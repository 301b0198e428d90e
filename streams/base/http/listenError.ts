import type { Server } from 'node:net'

/** Why the HTTP server cannot run, with a sentence that says what to do. The stream fails with it. */
export interface KvHttpError {
  /** `AddressInUse`: the port is taken. `ListenFailed`: the address or a credential cannot be used. */
  readonly _tag: 'AddressInUse' | 'ListenFailed'
  readonly message: string
}

/** `what` cannot be used. */
export const unusable = (what: string, error: unknown): KvHttpError => ({
  _tag: 'ListenFailed',
  message: `${what} cannot be used: ${(error as Error).message}`,
})

/** The error of Node, of a server that was to listen there. */
export const listenError = (
  { code, message }: NodeJS.ErrnoException,
  { host, port }: { readonly host: string; readonly port: number },
): KvHttpError =>
  code === 'EADDRINUSE'
    ? { _tag: 'AddressInUse', message: `Port ${port} of ${host} is taken: stop what listens there, or choose another port.` }
    : { _tag: 'ListenFailed', message: `Cannot listen on port ${port} of ${host}: ${message}. Choose another host or port.` }

/**
 * Calls `fail` if the server cannot listen. A later error is that of one connection, for which the system had no file
 * or no memory left.
 */
export const failUnlessListening = (
  server: Server,
  address: Parameters<typeof listenError>[1],
  fail: (error: KvHttpError) => void,
): void => {
  server.on('error', (error) => {
    if (!server.listening) fail(listenError(error, address))
  })
}
