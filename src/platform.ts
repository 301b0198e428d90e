/*
 * The only globals that the core takes from its platform. Each converts a value, and gives the same result everywhere.
 * ECMAScript has none of them, and code of our own would be several times as slow.
 */

interface Platform {
  readonly TextEncoder: new () => { encode(text: string): Uint8Array }
  readonly TextDecoder: new (label: string, options: { readonly ignoreBOM: boolean }) => { decode(bytes: Uint8Array): string }
  readonly atob: (base64: string) => string
  readonly btoa: (binary: string) => string
}

const platform = globalThis as unknown as Platform

/** Browsers have none. */
const buffers = Reflect.get(globalThis, 'Buffer') as { isBuffer(value: unknown): boolean; alloc(size: number): Uint8Array } | undefined

const encoder = new platform.TextEncoder()
const decoder = new platform.TextDecoder('utf-8', { ignoreBOM: true }) // The text may begin with a byte order mark.

export const encodeUtf8 = (text: string): Uint8Array => encoder.encode(text)

export const decodeUtf8 = (bytes: Uint8Array): string => decoder.decode(bytes)

/** Takes a text with one character for each byte. */
export const encodeBase64 = (binary: string): string => platform.btoa(binary)

export const decodeBase64 = (base64: string): string => platform.atob(base64)

export const isBuffer = (bytes: Uint8Array): boolean => buffers?.isBuffer(bytes) === true

/** Zeros in a `Buffer`, or in a `Uint8Array` where there are no buffers. */
export const newBuffer = (length: number): Uint8Array => buffers?.alloc(length) ?? new Uint8Array(length)
