import type { Field } from './hpack.js'

/** The headers of a request by their names. Those of one name are joined with commas. */
export type Headers = Readonly<Record<string, string>>

/** A request has each of these once (RFC 9113, §8.3.1). */
const needed = [':method', ':scheme', ':path']
const pseudo: ReadonlySet<string> = new Set([...needed, ':authority'])

/** They are about a connection of HTTP/1.1 (§8.2.2). */
const foreign: ReadonlySet<string> = new Set(['connection', 'proxy-connection', 'keep-alive', 'transfer-encoding', 'upgrade'])

const collect = (fields: ReadonlyArray<Field>, allowed: ReadonlySet<string>): Headers | null => {
  // Without a prototype, a name such as `constructor` is a name like any other.
  const headers = Object.create(null) as Record<string, string>
  let mayBePseudo = true
  for (const [name, value] of fields) {
    const before = headers[name]
    if (name.startsWith(':')) {
      if (!mayBePseudo || !allowed.has(name) || before !== undefined) return null
    } else {
      mayBePseudo = false
      if (name === '' || /[A-Z]/u.test(name) || foreign.has(name) || (name === 'te' && value !== 'trailers')) return null
    }
    headers[name] = before === undefined ? value : `${before}, ${value}`
  }
  return headers
}

/** The headers of a request; null if they are malformed (§8.2, §8.3). */
export const requestHeaders = (fields: ReadonlyArray<Field>): Headers | null => {
  const headers = collect(fields, pseudo)
  return headers !== null && needed.every((name) => headers[name] !== undefined && headers[name] !== '') ? headers : null
}

/** True if the headers may stand after a request (§8.1). */
export const areTrailers = (fields: ReadonlyArray<Field>): boolean => collect(fields, new Set()) !== null
