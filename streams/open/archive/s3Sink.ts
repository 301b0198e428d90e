import { AwsV4Signer } from 'aws4fetch'
import { optional, record, text } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { checkSpelling } from '../../../src/options/misspelt.js'
import type { ListedObject } from '../../../src/store/archive/names.js'
import { type WaitOptions, whenAborted } from '../../base/abort.js'
import { messageOf } from '../../raft/storage/disk/errors.js'
import type { ArchiveSink } from './sink.js'

/** The keys that sign requests to S3. A key that is undefined, as from `process.env`, is refused. */
export interface S3Credentials {
  /** The id of the access key. */
  readonly accessKeyId: string | undefined
  /** The secret of that key. */
  readonly secretAccessKey: string | undefined
  /** The token of temporary credentials. */
  readonly sessionToken?: string | undefined
}

/** The options of `s3Sink`. */
export interface S3SinkOptions {
  /** `https://HOST/BUCKET/FOLDER`, or `https://BUCKET.s3.REGION.amazonaws.com/FOLDER`. The folder is optional. */
  readonly url: string | undefined
  /** Default: the region in the name of the host, or `us-east-1`. */
  readonly region?: string | undefined
  /** The keys, or a function that is asked before each request, such as a provider of the AWS SDK. */
  readonly credentials: S3Credentials | (() => S3Credentials | Promise<S3Credentials>)
}

/** A page has up to 1,000 objects. */
const maxPages = 10_000

/**
 * Keeps an archive in a bucket of S3, or of a compatible service. It calls only `url`, and never searches for
 * credentials. Throws `InvalidOption`.
 */
export const s3Sink = (options: S3SinkOptions): ArchiveSink => {
  record('options', options)
  checkSpelling(options, ['url', 'region', 'credentials'])
  const { url, region, credentials } = options
  const { bucket, folder } = parseUrl(url)
  optional(text)('region', region)
  if (typeof credentials !== 'function') checkCredentials(credentials)

  const request = async (method: string, path: string, wait: WaitOptions | undefined, body?: Uint8Array): Promise<Buffer> => {
    const keys = checkCredentials(typeof credentials === 'function' ? await credentials() : credentials)
    const signed = await new AwsV4Signer({
      ...keys,
      ...(region !== undefined && { region }),
      service: 's3',
      method,
      url: bucket + path,
    }).sign()
    const { status, bytes } = await send(signed.url, { method, headers: signed.headers, body: body?.slice() ?? null }, wait)
    if (status < 300) return bytes
    const errorXml = bytes.toString('utf8', 0, 4_096)
    const code = textOf(errorXml, 'Code') ?? ''
    const message = textOf(errorXml, 'Message') ?? ''
    if (method === 'DELETE' && code === 'NoSuchKey') return bytes
    throw new Error(`${bucket} answers ${method} with ${`${status} ${code}`.trim()}. ${message}`.trim())
  }
  const pathOf = (name: string): string => `/${(folder + name).split('/').map(encodeURIComponent).join('/')}`

  return {
    put: async (name, bytes, wait) => void (await request('PUT', pathOf(name), wait, bytes)),
    get: (name, wait) => request('GET', pathOf(name), wait),
    delete: async (name, wait) => void (await request('DELETE', pathOf(name), wait)),
    list: async (prefix, after, wait) => {
      const found: ListedObject[] = []
      let start = after === '' ? '' : `&start-after=${encodeURIComponent(folder + after)}`
      for (let pages = 0; pages < maxPages; pages++) {
        const xml = await request('GET', `?list-type=2&prefix=${encodeURIComponent(folder + prefix)}${start}`, wait)
        const { objects, next } = parsePage(xml.toString(), bucket, folder)
        found.push(...objects.filter(({ name }) => name > after))
        if (next === null) return found
        start = `&continuation-token=${encodeURIComponent(next)}`
      }
      throw new Error(`The listing of ${bucket} has more than ${maxPages} pages. Give the archive a folder of its own.`)
    },
  }
}

/** The error does not repeat the URL, which may hold a password. */
const parseUrl = (given: unknown): { readonly bucket: string; readonly folder: string } => {
  const invalid = new InvalidOption('url', 'must have the form https://HOST/BUCKET/FOLDER, without a login or a query')
  if (typeof given !== 'string' || !/^https?:\/\/[^@?#]+$/.test(given) || !URL.canParse(given)) throw invalid
  const { origin, hostname, pathname } = new URL(given)
  const parts = pathname.split('/').filter((part) => part !== '')
  const bucket = /\.s3[.-]/.test(hostname) ? '' : parts.shift()
  if (bucket === undefined) throw invalid
  try {
    return { bucket: bucket === '' ? origin : `${origin}/${bucket}`, folder: parts.map((part) => `${decodeURIComponent(part)}/`).join('') }
  } catch {
    throw new InvalidOption('url', 'must be percent-encoded as UTF-8. Write a percent sign as %25')
  }
}

const checkCredentials = (given: S3Credentials | undefined): { accessKeyId: string; secretAccessKey: string; sessionToken?: string } => {
  const { accessKeyId, secretAccessKey, sessionToken } = given ?? {}
  const isKey = (key: unknown): key is string => typeof key === 'string' && key !== ''
  if (isKey(accessKeyId) && isKey(secretAccessKey)) return { accessKeyId, secretAccessKey, ...(isKey(sessionToken) && { sessionToken }) }
  throw new InvalidOption('credentials', 'must have the strings accessKeyId and secretAccessKey')
}

/** It follows no redirect, so the data reaches only the given host. */
const send = async (url: URL, init: RequestInit, wait: WaitOptions | undefined): Promise<{ status: number; bytes: Buffer }> => {
  const sending = new AbortController()
  const listening = whenAborted(wait?.signal).subscribe((reason) => sending.abort(reason))
  try {
    const response = await fetch(url, { ...init, redirect: 'manual', signal: sending.signal })
    return { status: response.status, bytes: Buffer.from(await response.arrayBuffer()) }
  } catch (cause) {
    // The message of `fetch` itself says only that it has failed.
    const detail = typeof cause === 'object' && cause !== null && 'cause' in cause ? cause.cause : cause
    throw new Error(`${url.origin} does not answer (${messageOf(detail)}).`, { cause })
  } finally {
    listening.unsubscribe()
  }
}

/** Any other document must not count as an empty bucket. */
const parsePage = (xml: string, bucket: string, folder: string): { objects: ReadonlyArray<ListedObject>; next: string | null } => {
  const next = textOf(xml, 'IsTruncated') === 'true' ? textOf(xml, 'NextContinuationToken') : null
  if (next === undefined || !xml.includes('</ListBucketResult>'))
    throw new Error(`${bucket} does not answer with the listing of a bucket. Check the URL.`)
  const items = xml.split('<Contents>').slice(1)
  return {
    objects: items.map((item) => ({ name: textOf(item, 'Key')?.slice(folder.length) ?? '', bytes: Number(textOf(item, 'Size')) })),
    next,
  }
}

const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

const decodeEntity = (whole: string, name: string): string =>
  name.startsWith('#') ? String.fromCodePoint(Number(name.replace('#', '0'))) : (entities[name] ?? whole)

/** The text in the first element with this tag. */
const textOf = (xml: string, tag: string): string | undefined =>
  new RegExp(`<${tag}>([^<]*)<`).exec(xml)?.[1]?.replace(/&(#?\w+);/g, decodeEntity)
