import { describe, expect, it } from '@jest/globals'
import { lastValueFrom, type Observable, toArray } from 'rxjs'
import { formatName } from '../../../../src/products/store/archive/names.js'
import { type ArchiveChangesOptions, type ArchiveSink, listHistories, openArchive } from '../../../../streams/node.js'
import { contentsIn } from '../../../../streams/replica/backup/format.js'
import { inMemory } from '../../../../streams/storage/disk/largeBytes.js'
import {
  base,
  begun,
  changes,
  cleared,
  damaged,
  declined,
  deleted,
  edited,
  founded,
  migrated,
  type Packed,
  positionAt,
  renamed,
  replicaAt,
  segment,
  sinkWith,
  type Teams,
  timeAt,
  whole,
} from './recorded.js'

const open = (...objects: ReadonlyArray<Packed>) => openArchive<Teams>(sinkWith(objects))
const all = <T>(value$: Observable<T>) => lastValueFrom(value$.pipe(toArray()))
const plain = ({ state: { teams } }: { readonly state: Teams }) => [teams.edits, [...teams.rows]]
const truthAt = (index: number) => plain(changes.filter((change) => change.index <= index).at(-1)!)
const problemsOf = async (...objects: ReadonlyArray<Packed>) =>
  (await all((await open(...objects)).verify())).flatMap((finding) => (finding._tag === 'Problem' ? [finding.message] : []))
const saying = (text: string) => expect.stringContaining(text)

const archive = await open(...whole)

describe('a whole archive', () => {
  it('has the true state at each index of its range, also around a migration', async () => {
    expect(archive).toMatchObject({ version: 2, ranges: [{ first: { index: begun }, last: { index: cleared, timeMs: timeAt(cleared) } }] })
    for (let index = begun; index <= cleared; index++) expect(plain(await archive.stateAt({ index }))).toEqual(truthAt(index))
  })

  it('finds a moment by its time', async () => {
    for (const index of [founded, renamed, deleted, cleared]) {
      expect(plain(await archive.stateAt({ at: new Date(timeAt(index)) }))).toEqual(truthAt(index))
      expect(plain(await archive.stateAt({ at: Temporal.Instant.fromEpochMilliseconds(timeAt(index)) }))).toEqual(truthAt(index))
      expect(plain(await archive.stateAt({ at: timeAt(index) - 1 }))).toEqual(truthAt(index - 1))
    }
    await expect(archive.stateAt({ at: timeAt(cleared) + 1 })).rejects.toMatchObject({ candidates: [{ latest: true }] })
    await expect(archive.stateAt({ at: timeAt(begun) - 1 })).rejects.toMatchObject({ candidates: [{ index: begun }] })
  })

  it('stops before a whole entry, and names the commands that are lost with it', async () => {
    const found = await archive.stateAt({ before: positionAt(deleted) })
    expect([plain(found), found.neighbours]).toMatchObject([truthAt(renamed), [{ type: 'teams/named', user: 'cy' }]])
    expect(await archive.stateAt({ before: positionAt(migrated) })).toMatchObject({ version: 1 })
  })

  it('refuses a position of another history, and an unclear moment', async () => {
    const foreign = positionAt(renamed).replace(/\w+$/, '1')
    await expect(archive.stateAt({ before: foreign })).rejects.toThrow('another history')
    await expect(all(archive.changes({ after: foreign }))).rejects.toThrow('another history')
    for (const moment of [{ before: '7' }, { at: NaN }, { index: -1 }, { at: 1, index: 1 }])
      await expect(archive.stateAt(moment)).rejects.toMatchObject({ name: 'InvalidOption' })
  })

  it('reports the progress of a replay', async () => {
    const reached: number[] = []
    const subscription = archive.progress$.subscribe((index) => reached.push(index))
    await all(archive.changes())
    subscription.unsubscribe()
    expect(reached).toEqual(expect.arrayContaining([begun, migrated]))
  })

  it('makes a backup without sessions', async () => {
    const backup = contentsIn(inMemory(Buffer.concat(await archive.backup({ latest: true }).toArray())))
    expect(backup).toMatchObject({ cluster: 'shop', history: 'shop-1', now: timeAt(cleared), stateMachineVersion: 2 })
    expect(String(backup.snapshot)).toContain('"sessions":[],"pagesKey":null')
  })

  it('continues after each position as store.changes does', async () => {
    const live = changes.filter(({ index }) => index >= begun)
    const shown = (change: (typeof changes)[number]) => [change.position, plain(change), 'patches' in change && change.patches.length]
    for (const [at, { position }] of live.entries()) {
      expect((await all(archive.changes({ after: position }))).map(shown)).toEqual(live.slice(at + 1).map(shown))
      expect((await all(archive.changes({ until: position }))).length).toBe(at + 1)
    }
  })

  it('selects commands, and gives their rows before and after', async () => {
    const find = async (options: ArchiveChangesOptions) => (await all(archive.changes(options))).filter(({ _tag }) => _tag === 'Command')
    expect(await find({ user: 'bob', type: 'teams/del' })).toMatchObject([
      { now: timeAt(deleted), rows: [{ path: ['teams', 'rows', 't1'], before: { name: 'Acme' }, after: undefined }] },
      { outcome: 'Declined', rows: [] },
    ])
    expect(await find({ row: ['teams', 'rows', 'large'] })).toMatchObject([
      { rows: [{ before: { name: 'Big', text: 'x'.repeat(2_000) }, after: { name: 'Huge' } }] },
      { index: cleared, rows: [{ before: { name: 'Huge' }, after: undefined }] },
    ])
    expect(await find({ type: 'teams/cleared' })).toMatchObject([{ rows: [{ before: { name: 'Huge' } }, { before: { name: 'Zeta' } }] }])
    expect(await find({ since: timeAt(renamed), until: timeAt(renamed) })).toMatchObject([{ index: renamed }])
  })

  it('ends a search before a migration that is later, and needs no base of it', async () => {
    const objects = [base(begun), segment(begun, migrated - 1), segment(migrated - 1, migrated)]
    for (const one of [await open(...objects, base(migrated)), await open(...objects)])
      expect((await all(one.changes({ until: timeAt(declined) }))).at(-1)).toMatchObject({ index: declined })
  })

  it('is confirmed by a later base, and by the hashes of the replicas', async () => {
    const findings = await all(archive.verify())
    expect(findings).toContainEqual({ _tag: 'Confirmed', index: deleted })
    expect(findings.length).toBeGreaterThan(1)
    expect(await problemsOf(...whole)).toEqual([])
  })
})

describe('an archive with a fault', () => {
  it('reports a gap in each answer', async () => {
    const objects = [base(begun), segment(begun, founded), segment(renamed, declined), base(deleted)]
    const holed = await open(...objects)
    const gap = `lacks the entries ${founded + 1} to ${renamed}`
    expect(holed.ranges).toMatchObject([{ last: { index: founded } }, { first: { index: deleted } }])
    for (const moment of [{ index: renamed }, { at: timeAt(renamed) }]) await expect(holed.stateAt(moment)).rejects.toThrow(gap)
    expect(await all(holed.changes({ since: timeAt(renamed), until: timeAt(renamed), user: 'ann' }))).toMatchObject([{ isGap: true }])
    expect(await problemsOf(...objects)).toEqual([saying(gap)])
    await expect((await open(...objects.slice(0, 3))).stateAt({ latest: true })).rejects.toThrow(gap)
  })

  // A release that adds a slice counts as a change, and has no time.
  it.each([0, 1])('refuses a time in a gap, although the segment before it, with %i changes, was uploaded later', async (commands) => {
    const quiet = [begun, founded, renamed].find((index, at) => index + 1 < [founded, renamed, deleted][at]!)!
    const { object, data } = segment(quiet, quiet + 1)
    const name = formatName({ ...object, commands, fromMs: timeAt(declined), timeMs: timeAt(declined) }, object, '0')
    const holed = await open(base(quiet), { object: { ...object, name }, data }, base(declined))
    await expect(holed.stateAt({ at: timeAt(deleted) })).rejects.toThrow('lacks the entries')
  })

  it('refuses a time in a gap after entries of an older leader', async () => {
    const holed = await open(base(begun), segment(begun, founded, edited(founded, /,"now":\d+/, ''), timeAt(declined)), base(declined))
    await expect(holed.stateAt({ at: timeAt(deleted) })).rejects.toThrow('lacks the entries')
  })

  it('names a damaged object, and uses another one if it can', async () => {
    const bad = [damaged(segment(begun, founded)), damaged(base(renamed))]
    await expect((await open(base(begun), ...bad)).stateAt({ index: founded })).rejects.toThrow(bad[0]!.object.name)
    expect(plain(await (await open(...bad, ...whole)).stateAt({ index: renamed }))).toEqual(truthAt(renamed))
    expect((await problemsOf(...bad, ...whole)).sort()).toEqual([saying(bad[1]!.object.name), saying(bad[0]!.object.name)])
  })

  it.each([
    ['first base', [0], [founded, renamed, deleted, deleted, declined]],
    ['segment', [3], [begun, founded, renamed, deleted, deleted, declined]],
    ['segment and the base after it', [3, 4], [begun, founded, deleted, declined]],
    ['last segment', [7], [begun, founded, renamed, deleted, deleted]],
  ])('passes a damaged %s only with onUnreadable, and repeats no change', async (_, bad, indexes) => {
    const ends = [begun, founded, renamed, deleted, declined]
    const objects = ends.slice(1).flatMap((end, at) => [base(ends[at]!), segment(ends[at]!, end)])
    const holed = await open(...objects.map((object, at) => (bad.includes(at) ? damaged(object) : object)))
    const problems: string[] = []
    const found = await all(holed.changes({ onUnreadable: ({ problem }) => problems.push(problem) }))
    expect(found.map(({ index }) => index)).toEqual(indexes)
    expect(problems).toEqual(bad.map((at) => saying(objects[at]!.object.name)))
    await expect(all(holed.changes())).rejects.toThrow(problems[0]!.split(' The search skips')[0])
  })

  it('says how far a damaged segment reaches, and offers the moment before it', async () => {
    const holed = await open(base(begun), segment(begun, founded), damaged(segment(founded, renamed)), segment(renamed, declined))
    const problems: string[] = []
    await all(holed.changes({ onUnreadable: ({ problem }) => problems.push(problem) }))
    expect(problems).toEqual([saying(`skips the entries after ${founded}, up to its end`)])
    await expect(holed.stateAt({ latest: true })).rejects.toMatchObject({ reason: 'Unreadable', candidates: [{ index: founded }] })
  })

  it('reports the changes whose base is lost, but not a segment that spans the oldest base', async () => {
    expect(await problemsOf(...whole.slice(1))).toEqual([saying(`no base for the entries ${begun + 1} to ${deleted}`)])
    expect(await problemsOf(base(founded), segment(begun, renamed))).toEqual([])
  })

  it.each([
    ['the first base', 0],
    ['the base of a migration', 5],
  ])('names %s if it is cut short', async (_, at) => {
    const cut = { ...whole[at]!, data: Uint8Array.of(1) }
    expect(await problemsOf(...whole.with(at, cut))).toContainEqual(saying(cut.object.name))
  })

  it('names half an upload, unless it was repeated', async () => {
    const half = { ...segment(begun, founded), data: Uint8Array.of(1) }
    expect(await problemsOf(base(begun), half)).toEqual([saying(half.object.name)])
    expect(await problemsOf(half, ...whole)).toEqual([])
  })

  it('offers the moment before a migration whose base is missing', async () => {
    const cut = await open(...whole.slice(0, -1))
    expect(cut.ranges).toMatchObject([{ last: { index: deleted } }])
    await expect(cut.stateAt({ latest: true })).rejects.toMatchObject({ candidates: [{ before: saying(positionAt(migrated)) }] })
    const late = await open(...whole.slice(0, -1), base(cleared))
    expect((await all(late.changes())).at(-1)).toMatchObject({ isGap: true, migration: saying(positionAt(migrated)) })
  })

  it.each([founded, renamed])('refuses the fork of a cloned disk, whose segment ends at %i', async (end) => {
    const objects = [base(begun), segment(begun, founded), segment(begun, end, edited(founded, /Acme/g, 'Evil'))]
    await expect((await open(...objects)).stateAt({ index: founded })).rejects.toMatchObject({ reason: 'Diverged' })
    expect(await problemsOf(...objects)).toContainEqual(saying('Two clusters'))
  })

  it('detects a base with a wrong state', async () => {
    const wrong = base(declined, 'shop-1', { ...replicaAt(declined), state: replicaAt(begun).state })
    expect(await problemsOf(...whole, wrong)).toContainEqual(saying(wrong.object.name))
    expect(await problemsOf(base(begun), segment(begun, declined, edited(renamed, /Huge/g, 'Tiny')))).toContainEqual(saying('the replicas'))
  })

  it('demands a position where a clock went back', async () => {
    const skewed = await open(base(begun), segment(begun, declined, edited(founded, /"now":\d+/, '"now":999999')))
    const candidates = [founded, deleted].map((index) => ({ before: saying(`0${index}.`) }))
    await expect(skewed.stateAt({ at: timeAt(renamed) })).rejects.toMatchObject({ reason: 'AmbiguousTime', candidates })
  })

  it('takes no entry of an older leader for a clock that went back', async () => {
    const untimed = edited(founded, /,"now":\d+/, '')
    const mixed = await open(base(begun), segment(begun, declined, untimed))
    expect(await all(mixed.changes({ after: positionAt(begun), until: timeAt(renamed) }))).toMatchObject([
      { index: founded },
      { index: renamed },
    ])
    const uploadedLate = await open(base(begun), segment(begun, founded, untimed, timeAt(declined)), segment(founded, declined, untimed))
    for (const older of [mixed, uploadedLate]) expect(plain(await older.stateAt({ at: timeAt(renamed) }))).toEqual(truthAt(renamed))
  })

  it('gives an entry of an older leader the time of its segment', async () => {
    const older = await open(base(begun), segment(begun, renamed, edited(founded, /,"now":\d+/, '')))
    expect(await all(older.changes({ after: positionAt(begun) }))).toMatchObject([
      { now: timeAt(renamed), isApproximate: true },
      { isApproximate: false },
    ])
  })
})

it('a reader must choose among several histories', async () => {
  const sink = sinkWith([...whole, base(begun, 'shop-2')])
  expect(await listHistories(sink)).toMatchObject([{ history: 'shop-2' }, { history: 'shop-1' }])
  await expect(openArchive(sink)).rejects.toThrow('Choose a history')
  expect(await openArchive(sink, { history: 'shop-2' })).toMatchObject({ lastIndex: begun })
})

it('a signal ends the wait for a sink that hangs', async () => {
  const waiting = new AbortController()
  const sink: ArchiveSink = { ...sinkWith(whole), get: () => new Promise(() => waiting.abort(new Error('enough'))) }
  await expect(all((await openArchive(sink)).verify({ signal: waiting.signal }))).rejects.toThrow('enough')
})
