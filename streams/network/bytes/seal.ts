import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto'
import { joinIntoCopy } from '../../../src/bytes.js'
import type { Secrets } from '../../base/tls/secret.js'
import type { Fragment } from './fragment.js'

/*
 * AES-256-GCM. HKDF makes the key from the secret and the link, which names the cluster, the sender, the receiver and
 * the sender's run. The number of a fragment is its IV, so no key meets an IV twice. The header is authenticated too.
 */

const cipher = 'aes-256-gcm'
export const tagBytes = 16
/** The fragments of this many numbers share a key. So each key seals far fewer bytes than GCM allows. */
const numbersPerKey = 2 ** 24

const ivOf = (number: number): Buffer => {
  const iv = Buffer.alloc(12)
  iv.writeBigUInt64BE(BigInt(number), 4)
  return iv
}

/** The keys of one link. Without secrets, it seals nothing. */
export class Seal {
  private keys: ReadonlyArray<Uint8Array> = []
  private epoch = -1

  constructor(
    private readonly secrets: Secrets,
    readonly link: Buffer,
  ) {}

  /** A whole fragment, under the first secret. */
  close(header: Buffer, number: number, body: Uint8Array): Uint8Array {
    const [key] = this.keysFor(number)
    if (key === undefined) return joinIntoCopy([header, body])
    const sealing = createCipheriv(cipher, key, ivOf(number)).setAAD(header)
    return joinIntoCopy([header, sealing.update(body), sealing.final(), sealing.getAuthTag()])
  }

  /** A copy of the fragment's body; null if none of the secrets has sealed this fragment. */
  open({ header, number, body }: Fragment): Uint8Array | null {
    if (this.secrets.length === 0) return new Uint8Array(body)
    for (const key of body.length < tagBytes ? [] : this.keysFor(number)) {
      const opening = createDecipheriv(cipher, key, ivOf(number), { authTagLength: tagBytes })
      const opened = opening.setAAD(header).setAuthTag(body.subarray(-tagBytes)).update(body.subarray(0, -tagBytes))
      try {
        opening.final()
        return new Uint8Array(opened.buffer, opened.byteOffset, opened.length)
      } catch {
        // The next secret may fit.
      }
    }
    return null
  }

  private keysFor(number: number): ReadonlyArray<Uint8Array> {
    const epoch = Math.floor(number / numbersPerKey)
    if (epoch !== this.epoch)
      this.keys = this.secrets.map((secret) => new Uint8Array(hkdfSync('sha256', secret, this.link, `rxraft piece ${epoch}`, 32)))
    this.epoch = epoch
    return this.keys
  }
}
