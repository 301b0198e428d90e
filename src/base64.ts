import { decodeBase64, encodeBase64 } from './platform.js'

/* Base64 on every platform. */

/** A multiple of three, so that only the last piece is padded. It fits the arguments of one call. */
const pieceBytes = 3 << 12

/** It works in pieces: a text that grows by one character at a time takes dozens of bytes of heap for each. */
export const base64Of = (bytes: Uint8Array): string => {
  const pieces: string[] = []
  for (let at = 0; at < bytes.length; at += pieceBytes)
    pieces.push(encodeBase64(Reflect.apply(String.fromCharCode, null, bytes.subarray(at, at + pieceBytes)) as string))
  return pieces.join('')
}

/** Throws if the text is not base64. */
export const bytesOfBase64 = (text: string): Uint8Array => {
  const binary = decodeBase64(text)
  const bytes = new Uint8Array(binary.length)
  for (let i = 0; i < binary.length; i++) bytes[i] = binary.charCodeAt(i)
  return bytes
}
