import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { firstValueFrom, lastValueFrom } from 'rxjs'
import { localPeers, peer } from '../../cli/config/peer.js'
import { clusterNameOf, ensureHomes, homeOf } from '../../cli/server/directories.js'
import { newestVersion } from '../../src/raft/state/version.js'
import { diskStorage } from '../../streams/storage/disk/diskStorage.js'
import { type Identity, readIdentity } from '../../streams/storage/disk/identity.js'

const peers = localPeers(7400)

let data: string
beforeEach(async () => {
  data = await mkdtemp(join(tmpdir(), 'rxraft-homes-'))
})
afterEach(() => rm(data, { recursive: true }))

const ensure = (cluster?: string): Promise<unknown> => lastValueFrom(ensureHomes(data, peers, cluster), { defaultValue: 'settled' })
const identities = (): Promise<ReadonlyArray<Identity>> => Promise.all(peers.map(({ id }) => lastValueFrom(readIdentity(homeOf(data, id)))))

describe('the directories of a cluster', () => {
  it('are made at the first start and left alone at later ones', async () => {
    await ensure()
    const made = await identities()
    expect(made.map(({ id }) => id)).toEqual(['n1', 'n2', 'n3'])
    expect(new Set(made.map(({ clusterId }) => clusterId)).size).toBe(1)
    expect(await ensure()).toBe('settled')
    expect(await identities()).toEqual(made)
  })

  it('hold a first configuration with the address of each server', async () => {
    await ensure()
    const disk = await firstValueFrom(diskStorage(homeOf(data, 'n1')).open())
    expect(disk.recovered.log.configuration).toMatchObject({
      _tag: 'Simple',
      version: newestVersion,
      voters: [1, 2, 3].map((n) => ({
        id: `n${n}`,
        incarnation: null,
        peerAddress: { host: '127.0.0.1', port: 7500 + n },
        clientAddress: { host: '127.0.0.1', port: 7400 + n },
      })),
    })
  })

  it('are not replaced if one is missing: that server would have forgotten its votes', async () => {
    await ensure()
    await rm(homeOf(data, 'n2'), { recursive: true })
    await expect(ensure()).rejects.toMatchObject({
      _tag: 'Incomplete',
      message: expect.stringContaining('holds n1, n3 but not n2'),
    })
  })

  it('are left alone if one is damaged: only its own server must not start', async () => {
    await ensure()
    await writeFile(join(homeOf(data, 'n2'), 'identity.json'), '{')
    expect(await ensure()).toBe('settled')
    await rm(homeOf(data, 'n1'), { recursive: true })
    await expect(ensure()).rejects.toMatchObject({ _tag: 'Incomplete' })
  })

  it('belong to one cluster', async () => {
    await ensure('here')
    await rm(homeOf(data, 'n3'), { recursive: true })
    const elsewhere = ensureHomes(data, peers.slice(2), 'there')
    await lastValueFrom(elsewhere, { defaultValue: null })
    await expect(ensure()).rejects.toMatchObject({ _tag: 'WrongIdentity', message: expect.stringContaining('(here and there)') })
  })
})

describe('the name of a cluster', () => {
  it('follows from its servers, in any order', () => {
    const [a, b] = [peer('n1=h:1/2')!, peer('n2=h:3/4')!]
    expect(clusterNameOf([a, b])).toBe(clusterNameOf([b, a]))
    expect(clusterNameOf([a])).not.toBe(clusterNameOf([a, b]))
    expect(clusterNameOf([a])).toMatch(/^cluster-[0-9a-f]{8}$/)
  })
})
