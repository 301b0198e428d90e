import {
  Agent,
  type AgentOptions,
  type ClientRequest,
  type OutgoingHttpHeaders,
  request as httpRequest,
  type RequestOptions,
} from 'node:http'
import { Agent as SecureAgent, request as httpsRequest } from 'node:https'
import { createSecureContext, type SecureContext } from 'node:tls'
import { lookup } from '../net/lookups.js'
import type { Credentials } from '../tls/credentials.js'

/** The address at which a server answers HTTP. */
export interface Origin {
  readonly host: string
  readonly port: number
  /** True for HTTPS. */
  readonly isSecure: boolean
  /** The prefix of each request's path. It names a group of a sharded store. */
  readonly path?: string
}

/** The origin in `http://host:port` or `https://host:port`, which a path may follow. */
export const originOf = (url: string): Origin => {
  if (/^[^/]+:\d+(\/|$)/.test(url)) throw new TypeError(`the endpoint ${url} is not a URL: write http:// or https:// before it`)
  const { protocol, hostname, port, pathname } = new URL(url)
  const isSecure = protocol === 'https:'
  return {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: port === '' ? (isSecure ? 443 : 80) : Number(port),
    isSecure,
    ...(pathname !== '/' && { path: pathname }),
  }
}

/** `originOf`, which reads each URL once. */
export const origins = (): typeof originOf => {
  const read = new Map<string, Origin>()
  return (url) => {
    const origin = read.get(url) ?? originOf(url)
    read.set(url, origin)
    return origin
  }
}

/** The URL of a server that answers there. */
export const urlAt = ({ host, port, isSecure }: Origin): string =>
  `${isSecure ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${port}`

interface Asked extends RequestOptions {
  readonly headers: OutgoingHttpHeaders
}

/** Sends requests to servers over HTTP and HTTPS. It keeps idle connections for the next requests. */
export class Connector {
  private readonly agent: Agent
  private readonly secureAgent: SecureAgent
  private secureContext!: SecureContext

  /** Each request shows `token`, if there is one. Throws if the credentials cannot be used. */
  constructor(
    options: AgentOptions = {},
    tls: Partial<Credentials> = {},
    private readonly token: string | null = null,
  ) {
    this.agent = new Agent(options)
    this.secureAgent = new SecureAgent(options)
    this.renew(tls)
  }

  /**
   * The credentials count for connections from now on. Without `ca`, the authorities of the system are believed. Throws
   * if they cannot be used.
   */
  renew({ ca, cert, key }: Partial<Credentials>): void {
    this.secureContext = createSecureContext({ ca, cert, key })
  }

  /** Begins a request. With `agent: false` it gets a connection of its own. */
  request({ host, port, isSecure, path = '' }: Origin, { headers, ...asked }: Asked): ClientRequest {
    const { agent, secureAgent, secureContext, token } = this
    const all = {
      ...asked,
      path: path + (asked.path ?? '/'),
      host,
      port,
      lookup,
      headers: { ...(token !== null && { authorization: `Bearer ${token}` }), ...headers },
    }
    if (!isSecure) return httpRequest({ agent, ...all })
    const options = { agent: secureAgent, secureContext, ...all }
    return httpsRequest(options)
  }

  /** Closes all connections. */
  destroy(): void {
    this.agent.destroy()
    this.secureAgent.destroy()
  }
}
