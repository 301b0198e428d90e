import { afterAll, describe, expect, it } from '@jest/globals'
import { existsSync, mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { parseTypedTime } from '../../../cli/archive/time.js'
import { showDifference, showValue } from '../../../cli/archive/values.js'
import { timeWithZone } from '../../../cli/view/format.js'
import { directorySink, openStore, restoreReplica } from '../../../streams/node.js'
import {
  base,
  begun,
  cleared,
  damaged,
  deleted,
  edited,
  entries,
  founded,
  type Packed,
  positionAt,
  renamed,
  segment,
  teams,
  timeAt,
  whole,
} from '../../products/store/archive/recorded.js'
import { baseName, filler, segmentName } from '../../products/store/archive/sortedObjects.js'
import { Site, start, until } from './site.js'

const site = new Site()
afterAll(() => site.close())

const saying = (text: string) => expect.stringContaining(text)
const archiveOf = async (...objects: ReadonlyArray<Packed>) => {
  const place = mkdtempSync(join(site.root, 'archive'))
  for (const { object, data } of objects) await directorySink(place, { reserveBytes: 0 }).put(object.name, data)
  return (line: string) => start({}, `archive ${line.replace(/^\w+/, `$& ${place}`)}`).ended
}
const rxraft = await archiveOf(...whole)
const time = (index: number) => timeWithZone(timeAt(index))

describe('rxraft archive', () => {
  it('lists the times that it reaches, and its gaps', async () => {
    expect((await rxraft('list')).out).toContain(`${time(begun)} to ${time(cleared)}`)
    expect((await (await archiveOf(base(begun), base(deleted)))('list')).out).toContain(`gap: entries ${begun + 1} to ${deleted}`)
  })

  it('says who changed a row, and when', async () => {
    const line = `log --since ${time(founded)} --user bob --row teams rows t1 --limit 1`
    expect(await rxraft(line)).toMatchObject({
      out: `${time(deleted)}\t${positionAt(deleted)}\tReduced\tteams/deleted\tbob\t"t1"\n\tteams rows t1\t{"name":"Acme","text":""} → –\n`,
      err: saying(`--since is ${time(founded)}`),
    })
    expect(JSON.parse((await rxraft(`${line} --json`)).out)).toHaveProperty('rows', [
      { path: ['teams', 'rows', 't1'], before: { name: 'Acme', text: '' } },
    ])
    expect((await rxraft('log --since 1969-01-01 --user a:b')).out).toMatch(/^~.*Skipped.*\n~.*Migrated\n$/)
  })

  it('searches between two positions, and names the flag of a wrong one', async () => {
    expect(await rxraft(`log --after ${positionAt(begun)} --until ${positionAt(founded)}`)).toMatchObject({ commands: 1, gaps: 0 })
    expect(await rxraft('backup x --before 17')).toMatchObject({ code: 2, message: saying('--before') })
  })

  it('says why a search may have found nothing', async () => {
    const { err } = await rxraft('log --since 1969-01-01 --user Bob --type deleted --row teams/t1')
    expect(err).toMatch(/found 0.*\n.*lacks a part.*\n.*--user.*\n.*--type.*\n.*--row/)
    expect((await rxraft(`log --since ${time(founded)} --user bob`)).err).not.toMatch(/lacks|--user/)
  })

  it.each(['', ' --limit 1'])('names a damaged object in log%s, goes on, and fails', async (flag) => {
    const bad = damaged(segment(begun, deleted))
    const holed = await archiveOf(base(begun), bad, ...whole.slice(3))
    expect(await holed(`log --since ${time(founded)} --type teams/cleared${flag}`)).toMatchObject({
      code: 1,
      reason: 'Unreadable',
      out: expect.stringMatching(/Skipped.*teams\/cleared/s),
      err: saying(bad.object.name),
    })
  })

  it.each(['', ' --json'])('escapes the control characters of users in log%s', async (flag) => {
    const odd = await archiveOf(base(begun), segment(begun, founded, edited(founded, /"ann"/, '"a\u009b\u202e"')))
    const { out } = await odd(`log --since ${time(founded)}${flag}`)
    expect(out).toContain('202e')
    expect(out).not.toMatch(/[\u009b\u202e]/)
  })

  it('shows where long rows differ, and cuts no character in two', () => {
    const text = 'x'.repeat(600)
    expect(showDifference({ text, name: 'A' }, { text, name: 'B' })).toMatch(/^…x+","name":"A"} → …x+","name":"B"}$/)
    expect(showValue('😀'.repeat(300))).toMatch(/^"😀+…$/u)
  })

  it('says which times are whole, because a lost first chain leaves no gap', async () => {
    expect((await (await archiveOf(...whole.slice(3)))('verify')).out).toContain(`whole from ${time(deleted)} to ${time(cleared)}`)
  })

  it('takes a history as a shell completes it, and says what a place is', async () => {
    expect(await rxraft('forget shop-1/')).toMatchObject({ reason: 'InUse' })
    expect(await (await archiveOf())('verify')).toMatchObject({ message: expect.stringMatching(/a folder for each history\.$/) })
  })

  it('makes a backup that the old code restores, and says what a restore would lose or repeat', async () => {
    const file = join(site.root, 'before')
    const { err } = await rxraft(`backup ${file} --before ${positionAt(deleted)}`)
    expect(err).toMatch(/lacks teams\/named of cy.*\n.*migration again.*\n.*due work/)
    const options = site.optionsOf('n1')
    await restoreReplica(file, { id: options.id, data: options.data })
    const store = await openStore({ ...options, cluster: 'shop', peers: 'local', slices: { teams } })
    site.opened.push(store)
    await store.dispatch(teams.named(['t3', 'Acme'])).result()
    expect([...store.getState().teams.rows.by('name', 'Acme').keys()]).toEqual(['t1', 't3'])
  }, 30_000)

  it('says when a time is approximate, because an older leader wrote none', async () => {
    const older = await archiveOf(base(begun), segment(begun, deleted, edited(founded, /,"now":\d+/, '')))
    const save = (name: string, moment: string) => older(`backup ${join(site.root, name)} ${moment}`)
    expect(await save('early', `--at ${time(founded)}`)).toMatchObject({ code: 0, isApproximate: true, err: saying('time is approximate') })
    expect(await save('timed', `--at ${time(renamed)}`)).toMatchObject({ code: 0, isApproximate: false })
    expect(await save('placed', `--index ${renamed}`)).toMatchObject({ code: 0, isApproximate: false })
    expect(await save('guessed', `--index ${founded}`)).toMatchObject({ code: 0, isApproximate: true })
  })

  it('refuses a time beyond its end, names the end, and offers --latest', async () => {
    const file = join(site.root, 'late')
    expect(await rxraft(`backup ${file} --at 5m`)).toMatchObject({ code: 1, message: saying(time(cleared)), candidates: ['--latest'] })
    expect(existsSync(file)).toBe(false)
    expect(await rxraft(`backup ${file} --latest`)).toMatchObject({ code: 0, index: cleared, history: 'shop-1' })
  })

  it('verifies, and names a damaged object', async () => {
    const bad = damaged(segment(begun, founded))
    expect(await rxraft('verify')).toMatchObject({ code: 0, out: saying('is whole') })
    expect(await (await archiveOf(...whole, bad))('verify')).toMatchObject({ code: 1, message: saying(bad.object.name) })
  })

  it('does not pass over a last object that is cut short', async () => {
    const half = { ...segment(begun, founded), data: Uint8Array.of(1) }
    const cut = await archiveOf(base(begun), half)
    expect(await cut(`backup ${join(site.root, 'cut')} --latest`)).toMatchObject({ index: begun, err: saying(half.object.name) })
    expect((await cut('list')).out).toContain(half.object.name)
  })

  it('forgets one history, and the newest only with --force', async () => {
    const several = await archiveOf(...whole, base(begun, 'shop-10'), base(begun, 'shop-2'))
    expect(await several('verify')).toMatchObject({ code: 1, message: saying('--history') })
    expect([await several('forget shop'), await several('forget shop-1')]).toMatchObject([{ reason: 'NoHistory' }, { reason: 'InUse' }])
    expect([await several('forget shop-2 --force'), await several('forget shop-1 --force')]).toMatchObject([
      { deleted: 1 },
      { deleted: whole.length },
    ])
    expect(await several('list')).toMatchObject({ histories: [{ history: 'shop-10' }] })
  })

  it('forgets a history that has changed within a week, or whose store may be idle, only with --force', async () => {
    const aged = (history: string, days: number, baseIndex = 1): Packed[] => {
      const timeMs = Date.now() - days * 86_400_000
      const names = [baseName(history, baseIndex, timeMs), segmentName(history, 2, timeMs)]
      return names.map((name) => ({ object: { ...base(begun).object, name }, data: filler }))
    }
    const several = await archiveOf(...aged('former', 8), ...aged('idle', 400, 2), ...aged('live', 6), ...aged('staging', 0))
    expect([await several('forget live'), await several('forget former')]).toMatchObject([{ reason: 'InUse' }, { deleted: 2 }])
    expect(await several('forget idle')).toMatchObject({ reason: 'InUse', message: saying('idle store') })
  })

  it('reaches the latest moment from an older base if the newest is damaged', async () => {
    const holed = await archiveOf(base(begun), segment(begun, founded), segment(founded, deleted), damaged(base(renamed)))
    expect(await holed(`backup ${join(site.root, 'older')} --latest`)).toMatchObject({ code: 0, index: deleted })
  })

  it('prints only commands for a search that begins before the history', async () => {
    const young = await archiveOf(base(entries[0]!.index), segment(entries[0]!.index, begun))
    expect(await young('log --since 1969-01-01')).toMatchObject({
      commands: 1,
      gaps: 0,
      out: expect.not.stringMatching(/Skipped|Replaced/),
    })
  })

  it.each([
    'log',
    'log --since soon',
    'log --since 1h --until 2h',
    'log --after 7',
    'list --latest',
    'backup --latest',
    'backup x',
    'backup x --latest --at 1h',
    'undo',
  ])('refuses %s', async (line) => {
    expect(await rxraft(line)).toMatchObject({ code: 2 })
  })
})

it('rxraft status names the problem of an archive', async () => {
  const options = site.optionsOf('n1')
  const archive = { sink: directorySink(site.file('plain', '')), everyMs: 1_000 }
  const store = await openStore({ ...options, peers: 'local', slices: { teams }, archive })
  site.opened.push(store)
  await until(() => store.health().archive?.problem?.includes('ENOTDIR') === true)
  expect((await start({}, `status --data ${options.data}`).ended).out).toMatch(/history is rxraft-\w+\.\nn1: The archive .*ENOTDIR/)
}, 30_000)

describe('a typed time', () => {
  const now = Date.parse('2026-03-01T10:00')

  it.each([
    ['90m', '2026-03-01T08:30'],
    ['1 hour 5 min ago', '2026-03-01T08:55'],
    ['-2h', '2026-03-01T08:00'],
    ['2pm', '2026-02-28T14:00'],
    ['12:05 AM', '2026-03-01T00:05'],
    ['yesterday at  12:30\u202fPM', '2026-02-28T12:30'],
    ['9:30', '2026-03-01T09:30'],
    ['14:03:07', '2026-02-28T14:03:07'],
    ['Yesterday 9:00', '2026-02-28T09:00'],
    ['2026-01-05', '2026-01-05T00:00'],
    ['2026-01-05 14:03 UTC', '2026-01-05T14:03Z'],
    ['2026-01-05T14:03:07.250-0330', '2026-01-05T17:33:07.250Z'],
    [timeWithZone(now), '2026-03-01T10:00'],
  ])('%s is %s', (typed, meant) => expect(parseTypedTime('--at', typed, now)).toBe(Date.parse(meant)))

  it.each([
    '',
    '5',
    '1 month',
    '10ms',
    '25:00',
    '14:03 am',
    '13pm',
    '2026-02-30',
    '03/01/2026',
    '14:03 CET',
    '14:03+99',
    '2026-12-24-14:03',
    'yesterday -14',
  ])('"%s" is refused', (typed) => expect(() => parseTypedTime('--at', typed, now)).toThrow('must be a time'))
})
