import { AwsV4Signer } from 'aws4fetch'
import { optional, text } from '../../../../src/options/checks.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { checkNames } from '../../../../src/options/names.js'
import type { ListedObject } from '../../../../src/products/store/archive/names.js'
import { realClock } from '../../../base/time/clock.js'
import { callWithRetries, SinkRefusal } from './calls.js'
import { type ArchiveSink, type SinkCallOptions, takingLimit } from './sink.js'
import { checksumHeaderOf, transfer } from './transfer.js'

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
  /** `https://HOST/BUCKET/FOLDER`, or `https://BUCKET.HOST/FOLDER`. The folder is optional. */
  readonly url: string | undefined
  /** Default: the region in the name of the host, or `us-east-1`. If the service refuses that, `AWS_REGION`. */
  readonly region?: string | undefined
  /**
   * The keys, or a function that returns them, such as `fromNodeProviderChain()` of the AWS SDK. The function is asked
   * before each request, so it should cache its keys.
   */
  readonly credentials: S3Credentials | (() => S3Credentials | Promise<S3Credentials>)
}

const maxPageLength = 1_000
const maxPages = 10_000

/** Each day and each secret has its own signing key, whose derivation costs four times as much as a signature. */
const maxSigningKeys = 8

/**
 * Keeps an archive in a bucket of S3, or of a compatible service. It calls only `url`, and never searches for
 * credentials. It sends no encryption header, so set the bucket's default encryption. On Bun and Deno an upload reports
 * no progress, so a very slow one can time out. Throws `InvalidOption`.
 */
export const s3Sink = (options: S3SinkOptions): ArchiveSink => {
  checkNames(options, ['url', 'region', 'credentials'])
  const { url, region, credentials } = options
  const addresses = parseUrl(url)
  const [{ bucket, folder }] = addresses
  optional(text)('region', region)
  if (typeof credentials !== 'function') checkCredentials(credentials)

  const withRegion = firstAccepted([region, undefined, process.env['AWS_REGION']?.trim()], ({ status }) => status === 400 || status === 403)
  const withAddress = firstAccepted(addresses, () => true)
  const signingKeys = new Map<string, ArrayBuffer>()

  const request = async (method: string, target: string, wait?: SinkCallOptions, body?: Uint8Array): Promise<Buffer> => {
    const headers = body === undefined ? {} : await checksumHeaderOf(body)
    return withRegion(async (tried) => {
      const keys = checkCredentials(typeof credentials === 'function' ? await credentials() : credentials)
      if (signingKeys.size > maxSigningKeys) signingKeys.clear()
      const signer = new AwsV4Signer({
        ...keys,
        ...(tried !== undefined && { region: tried }),
        service: 's3',
        method,
        url: target,
        headers,
        cache: signingKeys,
      })
      const { status, bytes } = await transfer(await signer.sign(), body, wait)
      if (status < 300) return bytes
      const errorXml = bytes.toString('utf8', 0, 4_096)
      const code = textOf(errorXml, 'Code') ?? ''
      if (method === 'DELETE' && code === 'NoSuchKey') return bytes
      const message = `${bucket} answers ${method} with ${`${status} ${code}`.trim()}. ${textOf(errorXml, 'Message') ?? ''}`.trim()
      throw mayPass(status, code) ? new Error(message) : new SinkRefusal(message, status, code)
    })
  }
  const urlOf = (name: string): string => `${bucket}/${(folder + name).split('/').map(encodeURIComponent).join('/')}`

  return {
    put: async (name, bytes, wait) => void (await request('PUT', urlOf(name), wait, bytes)),
    get: (name, wait) => request('GET', urlOf(name), wait),
    delete: async (name, wait) => void (await request('DELETE', urlOf(name), wait)),
    list: takingLimit<ArchiveSink['list']>((prefix, after, wait) =>
      withAddress((address) => listBucket((target, how) => request('GET', target, how), address, { ...wait, prefix, after })),
    ),
  }
}

const mayPass = (status: number, code: string): boolean => status >= 500 || [408, 409, 429].includes(status) || code === 'RequestTimeout'

/** Tries the candidates until the service accepts one, and from then on uses only that. Throws the first refusal. */
const firstAccepted = <Candidate>(
  candidates: ReadonlyArray<Candidate>,
  mayBeWrong: (refusal: SinkRefusal) => boolean,
): (<T>(attempt: (candidate: Candidate) => Promise<T>) => Promise<T>) => {
  let left = [...new Set(candidates)]
  return async (attempt) => {
    let refusal: unknown
    for (const candidate of left) {
      try {
        const answer = await attempt(candidate)
        left = [candidate]
        return answer
      } catch (error) {
        if (!(error instanceof SinkRefusal && mayBeWrong(error))) throw error
        refusal ??= error
      }
    }
    throw refusal
  }
}

const listBucket = async (
  get: (url: string, options: SinkCallOptions) => Promise<Buffer>,
  { bucket, folder }: Address,
  { prefix, after, limit = Infinity, signal, onProgress }: SinkCallOptions & { readonly prefix: string; readonly after: string },
): Promise<ReadonlyArray<ListedObject>> => {
  const found: ListedObject[] = []
  const query = `${bucket}?list-type=2&prefix=${encodeURIComponent(folder + prefix)}${limit < maxPageLength ? `&max-keys=${limit}` : ''}`
  let xml = await get(after === '' ? query : `${query}&start-after=${encodeURIComponent(folder + after)}`, { signal })
  for (let pages = 0; pages < maxPages; pages++) {
    const { objects, next } = parsePage(xml.toString(), bucket, folder)
    found.push(...objects.filter(({ name }) => name > after))
    if (next === null || found.length >= limit) return found
    onProgress?.(found.length)
    // The caller could only begin anew, and among a thousand pages one is likely to fail again.
    xml = await callWithRetries({ scheduler: realClock, signal }, (options) =>
      get(`${query}&continuation-token=${encodeURIComponent(next)}`, options),
    )
  }
  throw new Error(`The listing of ${bucket} has more than ${maxPages} pages. Give the archive a folder of its own.`)
}

/** The URL of a bucket, and the start of the keys in it. */
interface Address {
  readonly bucket: string
  readonly folder: string
}

/**
 * Returns the readings of a URL, the likely one first: its bucket is in the path, or in the host. An object has the
 * same URL in both, so only a listing must find out. The error does not repeat the URL, which may hold a password.
 */
const parseUrl = (given: unknown): readonly [Address, ...Address[]] => {
  const invalid = new InvalidOption(
    'url',
    'must have the form https://HOST/BUCKET/FOLDER or https://BUCKET.HOST/FOLDER, without a login or a query',
  )
  if (typeof given !== 'string' || !/^https?:\/\/[^@?#]+$/.test(given) || !URL.canParse(given)) throw invalid
  const { origin, hostname, pathname } = new URL(given)
  const parts = pathname.split('/').filter((part) => part !== '')
  const inHost = /\.[a-z]/.test(hostname) ? [{ bucket: origin, folder: folderOf(parts) }] : []
  const inPath = parts.slice(0, 1).map((name) => ({ bucket: `${origin}/${name}`, folder: folderOf(parts.slice(1)) }))
  const [likely, ...others] = /\.s3[.-]/.test(hostname)
    ? [...inHost, ...inPath]
    : [...inPath, ...(hostname.startsWith('s3.') ? [] : inHost)]
  if (likely === undefined) throw invalid
  return [likely, ...others]
}

const folderOf = (parts: ReadonlyArray<string>): string => {
  try {
    return parts.map((part) => `${decodeURIComponent(part)}/`).join('')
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

/** Any other document must not count as an empty bucket. */
const parsePage = (xml: string, bucket: string, folder: string): { objects: ReadonlyArray<ListedObject>; next: string | null } => {
  const next = textOf(xml, 'IsTruncated') === 'true' ? textOf(xml, 'NextContinuationToken') : null
  if (next === undefined || !xml.includes('</ListBucketResult>'))
    throw new SinkRefusal(`${bucket} does not answer with the listing of a bucket. Check the URL.`, 200)
  const items = xml.split('<Contents>').slice(1)
  // A name is copied, because a part of a string keeps the whole page in memory.
  const nameOf = (item: string): string => Buffer.from(textOf(item, 'Key')?.slice(folder.length) ?? '').toString()
  return {
    objects: items.map((item) => ({ name: nameOf(item), bytes: Number(textOf(item, 'Size')) })),
    next,
  }
}

const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

const decodeEntity = (whole: string, name: string): string =>
  name.startsWith('#') ? String.fromCodePoint(Number(name.replace('#', '0'))) : (entities[name] ?? whole)

/** The text in the first element with this tag. */
const textOf = (xml: string, tag: string): string | undefined =>
  new RegExp(`<${tag}>([^<]*)<`).exec(xml)?.[1]?.replace(/&(#?\w+);/g, decodeEntity)
