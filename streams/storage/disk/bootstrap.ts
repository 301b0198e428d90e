import { concat, defer, type Observable, of } from 'rxjs'
import { Configuration, members, voterSets, withIncarnations } from '../../../src/raft/state/configuration.js'
import { configurationBytes, maxConfigurationBytes } from '../../../src/raft/state/entry.js'
import { Incarnation, NodeId } from '../../../src/raft/ids.js'
import type { Check } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { checkNames } from '../../../src/options/names.js'
import { type FileSystem, nodeFileSystem } from './fileSystem.js'
import { handlesOn } from './handles.js'
import type { Identity } from './identity.js'
import { lastly } from './lastly.js'
import { begin, makeEmpty, writeIdentity } from './newDirectory.js'
import { randomHex } from './randomHex.js'

/** The contents of a new data directory. */
export interface Bootstrap {
  /** This server: `[a-z0-9][a-z0-9._-]{0,63}`. */
  readonly id: string
  /** The name of the cluster, with the same characters. Servers of different clusters never talk to each other. */
  readonly clusterId: string
  /** The first members (§6). They are the same on every server of the cluster. */
  readonly configuration: Configuration
  /** 32 hexadecimal digits, drawn at random by default. Give it only if every byte must be known, as in a test. */
  readonly incarnation?: string
}

/**
 * Makes the data directory of a new server (mode 0700, files 0600; it makes parent directories too). Emits the
 * identity, and completes when everything is durable. Cold: acts at each subscription. It writes the identity file
 * last, so a directory without that file was never bootstrapped.
 *
 * Errors: `WrongIdentity` if the directory is not empty; `Unreadable`, `StorageFull`, `StorageFailed`. Throws
 * `InvalidOption` if `id`, `clusterId` or `incarnation` is not a valid name, or if `configuration` is not valid.
 *
 * @example
 * bootstrap('./data/n1', { id: 'n1', clusterId: 'demo', configuration: votersOnly([nodeId('n1')]) }).subscribe()
 */
export const bootstrap = (directory: string, options: Bootstrap, fileSystem: FileSystem = nodeFileSystem): Observable<Identity> => {
  checkNames(options, ['id', 'clusterId', 'configuration', 'incarnation'])
  const identity = identityFor(options)
  return makeDirectory(directory, identity, options.configuration, fileSystem)
}

/** Makes the directory of a server that has never run. */
export const makeDirectory = (
  directory: string,
  identity: Identity,
  configuration: Configuration,
  fileSystem: FileSystem,
): Observable<Identity> =>
  defer(() => {
    const handles = handlesOn(fileSystem)
    return concat(
      makeEmpty(handles, directory),
      begin(handles, directory, identity, configuration),
      writeIdentity(handles, directory, identity),
      of(identity),
    ).pipe(lastly(() => handles.release()))
  })

/**
 * The identity of a new directory. Throws `InvalidOption` if a name is not valid, or if no cluster can begin with the
 * configuration.
 */
export const identityFor = ({ configuration, ...names }: Bootstrap): Identity => {
  mustBeUsable(configuration)
  return newIdentity(names)
}

/** The identity of a server that begins without a configuration. */
export const newIdentity = ({ id, clusterId, incarnation = randomHex(16) }: Omit<Bootstrap, 'configuration'>): Identity => ({
  id: named(NodeId, 'id', id, aName),
  clusterId: named(NodeId, 'clusterId', clusterId, aName),
  incarnation: named(Incarnation, 'incarnation', incarnation, anIncarnation),
})

/** The configuration must fit into one entry, also when it names the data directories of all members. */
const mustBeUsable = (configuration: Configuration): void => {
  if (!Configuration.is(configuration))
    throw new InvalidOption('configuration', 'must be the servers of the cluster: votersOnly([nodeId("n1"), …])')
  if (voterSets(configuration).some((voters) => voters.length === 0))
    throw new InvalidOption(
      'configuration',
      'names no voter, and no server could lead: name one, or make the directory with bootstrapToJoin',
    )
  const known = members(configuration).map((id) => ({ id, incarnation: 'f'.repeat(32) as Incarnation }))
  const { length } = configurationBytes(withIncarnations(configuration, known))
  if (length > maxConfigurationBytes)
    throw new InvalidOption(
      'configuration',
      `takes ${length} bytes, and ${maxConfigurationBytes} are allowed: take fewer members, or shorter host names`,
    )
}

const anIncarnation = 'be 32 hexadecimal digits'
const aName = 'match [a-z0-9][a-z0-9._-]{0,63}'

/** The name of a server or of a cluster. */
export const name: Check = (option, value) => void named(NodeId, option, value, aName)
export const incarnationName: Check = (option, value) => void named(Incarnation, option, value, anIncarnation)

const named = <A extends string>(codec: { is(u: unknown): u is A }, option: string, value: unknown, must: string): A => {
  if (!codec.is(value)) throw new InvalidOption(option, `must ${must}, not ${JSON.stringify(value)}`)
  return value
}
