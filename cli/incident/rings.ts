import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { firstValueFrom } from 'rxjs'
import { rootGroup } from '../../src/products/kv/part.js'
import { originOf } from '../../streams/base/http/connector.js'
import { begin } from '../../streams/base/http/exchange.js'
import { headIn, type PartHead } from '../../streams/replica/recorder/recorded.js'
import { contentsOf } from '../../streams/replica/recorder/ring.js'
import { connecting } from '../client/connecting.js'
import type { Settings } from '../config/settings.js'

/** A file of a server's ring: some of its last steps. */
export interface Part extends Required<PartHead> {
  readonly file: Buffer
}

export interface Collected {
  readonly parts: ReadonlyArray<Part>
  /** A sentence for each source that had no steps. */
  readonly missing: ReadonlyArray<string>
}

const partsOf = (files: ReadonlyArray<Buffer>): ReadonlyArray<Part> =>
  files.flatMap((file) => {
    const head = headIn(file)
    return head === null ? [] : [{ group: rootGroup, stalls: [], failures: [], ...head, file }]
  })

/** The steps in data directories, of which some may be of servers that no longer run. */
export const inDirectories = (directories: ReadonlyArray<string>): Collected => {
  const found = directories.map((directory) => {
    const steps = join(directory, 'steps')
    const folder = existsSync(steps) ? steps : directory
    const parts = existsSync(folder) ? partsOf([...contentsOf(folder)]) : []
    return { parts, missing: parts.length > 0 ? [] : [`${directory} has no recorded steps.`] }
  })
  return { parts: found.flatMap(({ parts }) => parts), missing: found.flatMap(({ missing }) => missing) }
}

/** Splits what `/v1/steps` sends: each file after its length. */
const split = (bytes: Buffer): ReadonlyArray<Buffer> => {
  const files: Buffer[] = []
  for (let at = 0; at + 4 <= bytes.length;) {
    const end = at + 4 + bytes.readUInt32LE(at)
    files.push(bytes.subarray(at + 4, end))
    at = end
  }
  return files
}

const notAllowed = (endpoint: string): string =>
  `${endpoint} gives its steps only to operators: use --user with the role root, or --token with the right to operate.`

/** The steps of all servers that answer. */
export const fromServers = (settings: Settings, endpoints: ReadonlyArray<string>): Promise<Collected> =>
  connecting(settings, async (connector) => {
    const asked = { method: 'GET', path: '/v1/steps', headers: {}, body: new Uint8Array(0) }
    const found = await Promise.all(
      endpoints.map(async (endpoint): Promise<Collected> => {
        const begun = await firstValueFrom(begin(connector, originOf(endpoint), asked))
        if (begun._tag !== 'Begun') return { parts: [], missing: [`${endpoint} does not answer (${begun.message}).`] }
        const bytes = await buffer(begun.body).catch(() => Buffer.alloc(0))
        if (begun.status === 401 || begun.status === 403) return { parts: [], missing: [notAllowed(endpoint)] }
        const parts = begun.status === 200 ? partsOf(split(bytes)) : []
        return { parts, missing: parts.length > 0 ? [] : [`${endpoint} gave no steps (status ${begun.status}).`] }
      }),
    )
    return { parts: found.flatMap(({ parts }) => parts), missing: found.flatMap(({ missing }) => missing) }
  })
