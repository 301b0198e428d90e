import { constants } from 'node:fs'
import { access, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { either } from 'fp-ts'
import { readCredentials } from '../../streams/base/tls/credentialFiles.js'
import { behindLinks } from '../links.js'
import { type Certified, certify, type Holder, newAuthority, validUntil } from './certificate.js'
import { rename } from '../../streams/storage/disk/rename.js'

const dayMs = 86_400_000
/** Clocks differ a little, so that a new certificate must be valid on all machines. */
const earlierMs = 3_600_000
const authorityDays = 3_650

/** The files of a certificate and its key. */
export interface CertifiedFiles {
  readonly name: string
  readonly cert: string
  readonly key: string
  readonly validUntil: Date
}

const pathsOf = (directory: string, name: string) => ({ cert: join(directory, `${name}.pem`), key: join(directory, `${name}.key`) })

/**
 * The authority in `directory`. If there is none, it makes one. It never replaces one: the certificates of all servers
 * depend on it.
 */
export const authorityIn = async (directory: string): Promise<Certified & { readonly isNew: boolean }> => {
  await mkdir(directory, { recursive: true, mode: 0o700 })
  const { cert, key } = pathsOf(directory, 'ca')
  const isThere = (path: string): Promise<boolean> =>
    access(path, constants.F_OK).then(
      () => true,
      () => false,
    )
  if ((await isThere(cert)) || (await isThere(key))) {
    const authority = await readCredentials({ cert, key })
    if (either.isLeft(authority)) throw new Error(authority.left)
    return { ...authority.right, isNew: false }
  }
  // Certificates find their authority by its name, so each needs its own.
  const name = `rxraft authority ${Math.floor(Date.now() / 1_000).toString(36)}`
  const authority = await newAuthority(name, validFor(authorityDays))
  await write(directory, 'ca', authority)
  return { ...authority, isNew: true }
}

/** Makes a certificate and writes it into `directory`. It replaces an older one of that name. */
export const certifyInto = async (directory: string, authority: Certified, holder: Holder, days: number): Promise<CertifiedFiles> =>
  write(directory, holder.name, await certify(authority, holder, validFor(days)))

const validFor = (days: number) => ({ from: new Date(Date.now() - earlierMs), until: new Date(Date.now() + days * dayMs) })

const write = async (directory: string, name: string, { cert, key }: Certified): Promise<CertifiedFiles> => {
  const paths = pathsOf(directory, name)
  await replace(paths.key, key, 0o600)
  await replace(paths.cert, cert, 0o644)
  return { name, ...paths, validUntil: validUntil(cert) }
}

/** A server that runs may read the file at any time, so it must always be whole. */
const replace = async (path: string, text: string, mode: number): Promise<void> => {
  const file = await behindLinks(path)
  await writeFile(`${file}.part`, text, { mode })
  await rename(`${file}.part`, file)
}
