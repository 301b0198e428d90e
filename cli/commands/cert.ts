import { either } from 'fp-ts'
import { authorityIn, type CertifiedFiles, certifyInto } from '../certificates/files.js'
import type { Holder } from '../certificates/certificate.js'
import { wholeOption } from '../client/values.js'
import type { Command } from '../command.js'
import type { Peer } from '../config/peer.js'
import { done, type CliOutcome, refused, usage } from '../outcome.js'

const defaultDays = 365

/** `rxraft cert DIR`: an authority, and certificates for servers and clients. */
export const cert: Command = async (call) => {
  const { args, options, settings } = call
  const [directory = ''] = args
  const { peers = [], hostNames = [] } = settings
  const clients = typeof options['clients'] === 'string' ? options['clients'].split(',').map((name) => name.trim()) : []
  const days = wholeOption(call, 'days', defaultDays, { min: 1, max: 3_650 })
  if (either.isLeft(days)) return days.left
  const mistake = mistakeIn(peers, hostNames, clients)
  if (mistake !== null) return usage('Configuration', mistake)
  const holders: ReadonlyArray<Holder> = [
    ...peers.map(({ id, host }) => ({ name: id, proves: [...new Set([id, host, ...hostNames])] })),
    ...clients.map((name) => ({ name, proves: [] })),
  ]
  try {
    const authority = await authorityIn(directory)
    const made: CertifiedFiles[] = []
    for (const holder of holders) made.push(await certifyInto(directory, authority, holder, days.right))
    return summaryOf(directory, authority.isNew, made)
  } catch (error) {
    return refused(
      'NotMade',
      `The certificates cannot be made in ${directory} (${(error as Error).message}). Name a directory that this user may write to.`,
    )
  }
}

/** Why there would be no certificate, or a wrong one; null if all is well. */
const mistakeIn = (peers: ReadonlyArray<Peer>, hostNames: ReadonlyArray<string>, clients: ReadonlyArray<string>): string | null => {
  if (peers.length === 0 && clients.length === 0)
    return 'Whose certificates? Say --peers n1=HOST:PEER-PORT/HTTP-PORT,n2=… or --clients NAME,…'
  const strange = clients.find((name) => !/^[a-z0-9][a-z0-9._-]{0,63}$/.test(name))
  if (strange !== undefined) return `--clients has ${JSON.stringify(strange)}, not a name of a-z, 0-9, ".", "_" and "-", at most 64`
  const names = ['ca', ...peers.map(({ id }) => id), ...clients]
  const twice = names.find((name, i) => names.indexOf(name) !== i)
  if (twice !== undefined) return `${twice} would be the name of two certificates: choose another one.`
  // The certificate of a server proves all its names. None of them may be the name of another server.
  const ambiguous = peers.find(({ id }) => hostNames.includes(id) || peers.some((other) => other.id !== id && other.host === id))
  return ambiguous === undefined
    ? null
    : `${ambiguous.id} is a server, and also the host name of another one. That one could pass for ${ambiguous.id}: rename one of them.`
}

const dateOf = (date: Date): string => date.toISOString().slice(0, 10)

const summaryOf = (directory: string, isNew: boolean, made: ReadonlyArray<CertifiedFiles>): CliOutcome => {
  const certificates = made.map(({ name, cert, key, validUntil }) => ({ name, cert, key, validUntil: validUntil.toISOString() }))
  const lines = [
    isNew
      ? `${directory}/ca.pem is a new authority. Keep ${directory}/ca.key secret: with it, anyone can make servers.`
      : `${directory}/ca.pem is the authority, as before.`,
    ...made.map(({ name, cert, key, validUntil }) => `${name}: ${cert} and ${key}, valid until ${dateOf(validUntil)}`),
  ]
  return done({ authority: `${directory}/ca.pem`, certificates }, `${lines.join('\n')}\n`)
}
