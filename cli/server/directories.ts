import { createHash, randomBytes } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { catchError, concatMap, defer, EMPTY, forkJoin, from, ignoreElements, map, mergeMap, type Observable, of, throwError } from 'rxjs'
import { type Simple, votersOnly } from '../../src/raft/state/configuration.js'
import { bootstrap } from '../../streams/storage/disk/bootstrap.js'
import { type Identity, readIdentity } from '../../streams/storage/disk/identity.js'
import { asMember, type Peer } from '../config/peer.js'
import { type CommandError, expected, refuse } from '../commandError.js'

/** A directory for each server: DATA/n1, DATA/n2, … */
export const homeOf = (data: string, id: string): string => join(data, id)

/** How many servers of `rxraft start` have a directory in `data`; null if there is none. */
export const serversIn = async (data: string): Promise<number | null> => {
  const names = await readdir(data).catch(() => [])
  return names.filter((name) => /^n[1-9]$/.test(name)).length || null
}

/**
 * Makes the directories of a whole cluster at its first start. Later it checks that all of them are there. It never
 * replaces a single directory: a server without its disk has forgotten its votes, and could vote twice in a term.
 */
export const ensureHomes = (data: string, peers: ReadonlyArray<Peer>, cluster: string | undefined): Observable<never> =>
  defer(() => forkJoin(peers.map(({ id }) => lookInto(id, homeOf(data, id))))).pipe(
    mergeMap((homes) => {
      const there = homes.filter(({ isThere }) => isThere)
      const missing = homes.filter(({ isThere }) => !isThere)
      const clusters = new Set(there.flatMap(({ identity }) => (identity === null ? [] : [identity.clusterId])))
      if (there.length === 0) return found(missing, peers, cluster ?? `local-${randomBytes(4).toString('hex')}`)
      if (missing.length > 0) return refuse(incomplete(data, there, missing))
      return clusters.size <= 1 ? EMPTY : refuse(mixed(data, [...clusters].join(' and ')))
    }),
  )

interface Directory {
  readonly id: string
  readonly directory: string
  readonly isThere: boolean
  /** Also null if it is damaged. Its server reports that when it starts. */
  readonly identity: Identity | null
}

const lookInto = (id: string, directory: string): Observable<Directory> =>
  readIdentity(directory).pipe(
    map((identity) => ({ id, directory, isThere: true, identity })),
    catchError((error: unknown) => {
      const { _tag } = expected(error)
      const isThere = _tag === 'Corrupt'
      return isThere || _tag === 'NotBootstrapped' ? of({ id, directory, isThere, identity: null }) : throwError(() => error)
    }),
  )

const found = (homes: ReadonlyArray<Directory>, peers: ReadonlyArray<Peer>, clusterId: string): Observable<never> =>
  from(homes).pipe(
    concatMap(({ id, directory }) => bootstrap(directory, { id, clusterId, configuration: configurationOf(peers) })),
    ignoreElements(),
  )

/** The first configuration: all of `peers` vote, with the addresses in the list. */
export const configurationOf = (peers: ReadonlyArray<Peer>): Simple => votersOnly(peers.map(asMember))

/** The same name for the same list of servers, in any order. */
export const clusterNameOf = (peers: ReadonlyArray<Peer>): string => {
  const list = peers.map(({ id, host, peerPort }) => `${id}=${host}:${peerPort}`).sort()
  return `cluster-${createHash('sha256').update(list.join()).digest('hex').slice(0, 8)}`
}

const namesOf = (homes: ReadonlyArray<Directory>): string => homes.map(({ id }) => id).join(', ')

const incomplete = (data: string, there: ReadonlyArray<Directory>, missing: ReadonlyArray<Directory>): CommandError => {
  const { id, directory } = missing[0]!
  const cluster = there.find(({ identity }) => identity !== null)?.identity?.clusterId ?? 'NAME'
  return {
    _tag: 'Incomplete',
    message:
      `${data} holds ${namesOf(there)} but not ${namesOf(missing)}. If its first start was interrupted, remove ${data} and start again. ` +
      `If a directory was lost, put it back. If you cannot, make an empty one with \`rxraft init --join --id ${id} --cluster ${cluster} ` +
      `--data ${directory}\`, start again, and admit it: \`rxraft member readmit ${id}\`.`,
  }
}

const mixed = (data: string, clusters: string): CommandError => ({
  _tag: 'WrongIdentity',
  message: `The directories in ${data} belong to different clusters (${clusters}): keep each cluster in a directory of its own.`,
})
