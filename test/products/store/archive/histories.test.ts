import { describe, expect, it } from '@jest/globals'
import { formatName, isSegment, parseListing } from '../../../../src/products/store/archive/names.js'
import { idleArchive, twoClusters } from '../../../harnesses/mutations/scenarios/archiveWriters.js'
import { virtualSink } from './virtualSink.js'
import { archivedCluster } from './archivedCluster.js'

describe('a history', () => {
  it.each([10, 11, 12, 13])('belongs to one of two clusters (seed %i)', (seed) => expect(twoClusters.run(seed)).toEqual([]))

  it('of an idle store ends as one base', () => expect(idleArchive.run(10)).toEqual([]))

  it('is left if a foreign segment ends within an own one, and is named until it is forgotten', () => {
    const sink = virtualSink()
    const { objects } = sink
    const { write, run, health, isWhole } = archivedCluster(() => sink, { keepMs: 96_000 })
    write(8)
    run(5_000)
    const own = parseListing(objects.list('', ''))
      .filter(isSegment)
      .findLast(({ commands }) => commands > 1)!
    objects.put(formatName({ ...own, index: own.index - 1 }, own, 'f'), objects.get(own.name))
    run(7_000)
    expect(health()).toMatchObject({ history: expect.stringMatching(/^h-/), problem: expect.stringContaining('has also written h.') })
    for (const { name } of objects.list('h/', '')) objects.delete(name)
    run(5_000)
    expect([health().problem, isWhole('n1'), objects.list('h/', '')]).toEqual([null, true, []])
  })

  it.each([
    ['idle', 0],
    ['busy', 50],
  ])('is left long before the hourly check if another cluster has uploaded at the same moment: %s', (_, commands) => {
    const sink = virtualSink()
    const { write, run, health, isWhole, world } = archivedCluster(() => sink)
    // Followers that take the leader's word would list those segments later. A single voter has no such help.
    world.hearsGossip = false
    write(3)
    run(2_000)
    const own = parseListing(sink.objects.list('', '')).findLast(isSegment)!
    sink.objects.put(formatName({ ...own, checksum: 1 }, own, 'f'), sink.objects.get(own.name))
    write(commands)
    run(22_000)
    world.hearsGossip = true
    run(3_000)
    expect([health().history, isWhole('n1')]).toEqual([expect.stringMatching(/^h-/), true])
  })

  it('is learned from the others by a replica whose file is lost or damaged', () => {
    const sink = virtualSink()
    const { files, restartAll, health, notices } = archivedCluster(() => sink, { name: 'h' })
    const stored = files.get('n3')!
    files.delete('n1')
    files.set('n2', stored.replace('"-', '"/../'))
    restartAll()
    expect([...files.values()]).toEqual([stored, stored, stored])
    expect(sink.objects.list(`${health().history}/`, '')).toHaveLength(sink.objects.names.length)
    expect(notices).toEqual([expect.stringContaining('n2 is damaged')])
  })
})
