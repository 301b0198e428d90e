import { afterAll, describe, expect, it } from '@jest/globals'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { either } from 'fp-ts'
import { firstValueFrom, from, lastValueFrom, map, NEVER, toArray } from 'rxjs'
import { certify, newAuthority } from '../../cli/certificates/certificate.js'
import { linesOf } from '../../cli/client/lineReader.js'
import { newPassword } from '../../cli/client/password.js'
import { draw } from '../../cli/commands/draw.js'
import { txn } from '../../cli/commands/txn.js'
import { settingsFor } from '../../cli/config/load.js'
import type { Io } from '../../cli/io.js'
import { jsonIn } from '../../cli/json.js'
import { userFile } from '../../cli/server/users.js'
import { played } from '../../cli/sim/played.js'
import { playFile } from '../../streams/testing/scenario/check.js'
import { toNdjson } from '../../streams/testing/trace/line.js'
import { textIn } from '../../streams/base/text/file.js'
import { credentialFiles } from '../../streams/base/tls/credentialFiles.js'
import { lines } from '../testing/trace/example.js'

const folder = mkdtempSync(join(tmpdir(), 'rxraft-files-'))
afterAll(() => rmSync(folder, { recursive: true }))
const valid = { from: new Date(0), until: new Date(Date.UTC(2100, 0)) }
const { cert, key } = await certify(await newAuthority('test', valid), { name: 'n1', proves: ['n1'] }, valid)
const keyFile = join(folder, 'n1.key')
writeFileSync(keyFile, key)

const utf16 = (text: string): Buffer => Buffer.from(`\uFEFF${text}`, 'utf16le')
const onWindows = (text: string): string => text.replaceAll('\n', '\r\n')

/** A text as people save it. */
const ways: Readonly<Record<string, (text: string) => string | Buffer>> = {
  'with a byte order mark': (text) => `\uFEFF${text}`,
  'with the line ends of Windows': onWindows,
  'with the line ends of an old Mac': (text) => text.replaceAll('\n', '\r'),
  'as Notepad does': (text) => `\uFEFF${onWindows(text)}`,
  'in UTF-16': (text) => utf16(onWindows(text)),
  'in UTF-16 of the other order': (text) => utf16(text).swap16(),
}

const call = { args: [], options: {}, settings: {}, json: false, io: undefined as never }

const ioWith = (file: string): Io =>
  ({ stdin: Readable.from([readFileSync(file)]), stderr: new PassThrough(), interrupt$: NEVER }) as unknown as Io

/** The files that people write: an example of each, how it is read, and what it says. */
const kinds: ReadonlyArray<readonly [kind: string, text: string, read: (file: string) => unknown, says: unknown]> = [
  ['a configuration', '{\n  "id": "n1"\n}\n', (file) => settingsFor({ file, env: {}, flags: {} }), either.right({ id: 'n1' })],
  [
    'users',
    '{\n  "zoë": { "token": "a-long-random-text", "may": ["read"] }\n}\n',
    (file) => firstValueFrom(userFile(file, () => undefined)),
    [{ name: 'zoë', token: 'a-long-random-text', may: ['read'] }],
  ],
  ['a password', 'gehëim\nnot this\n', (file) => newPassword(ioWith(file), 'ann'), either.right('gehëim')],
  ['a certificate', cert, (file) => firstValueFrom(credentialFiles({ cert: file, key: keyFile })), { cert, key }],
  [
    'a trace',
    toNdjson(lines),
    (file) => draw({ ...call, args: [file], options: { to: '700' } }),
    expect.objectContaining({ _tag: 'Done', details: expect.objectContaining({ untilMs: 700 }) }),
  ],
  [
    'a run of the playground',
    'seed=7\nuntil=900\n500.crash.n1\n',
    (file) => played({ ...call, options: { script: file } }),
    expect.objectContaining({ details: expect.objectContaining({ seed: 7, simulatedMs: 900, actions: 1 }) }),
  ],
]

describe.each(kinds)('%s', (_, text, read, says) => {
  it.each([['as it is', (text: string) => text], ...Object.entries(ways)])('is read %s', async (_, saved) => {
    const file = join(folder, 'file')
    writeFileSync(file, saved(text))
    expect(await read(file)).toEqual(says)
  })
})

const scenario =
  '# One server leads itself (§5.2) \n\n    cluster  1\n\n    time     0....\n    n1 role  f----\n\n# Another\n\n    cluster  1\n\n    time     0....\n    n1 role  f----\n'

it.each(['with a byte order mark', 'with the line ends of Windows', 'with the line ends of an old Mac'])(
  'scenarios are played that were saved %s',
  (way) => {
    const saved = playFile(String(ways[way]!(scenario)))
    expect(saved).toEqual(playFile(scenario))
    expect(saved.played.map(({ scenario: { title, section }, isBroken }) => [title, section, isBroken])).toEqual([
      ['One server leads itself', '§5.2', false],
      ['Another', '', false],
    ])
  },
)

describe('a text', () => {
  it.each([
    ['in a code page', Buffer.from('a\nb\ncaf\xe9\nd', 'latin1'), 'keys.txt is not UTF-8 (line 3): save it as UTF-8.'],
    [
      'in UTF-16 without a mark',
      Buffer.from('ab', 'utf16le'),
      'keys.txt has zero characters, as UTF-16 and UTF-32 without a byte order mark have: save it as UTF-8.',
    ],
  ])('%s is refused', (_, bytes, why) => {
    expect(textIn('keys.txt', bytes)).toEqual(either.left(why))
  })
})

describe('JSON with a mistake', () => {
  it.each([
    ['{\n  "a": 1,\n}', 'line 2: a comma too many'],
    ['[\n  1,,\n  2]', 'line 2: a comma too many'],
    ['{\n  "a": 1\n  "b": 2 }', 'line 3: comma expected'],
    ["{ 'a': 1 }", 'line 1: invalid symbol'],
    ['{\n  "a": "secret }', 'line 2: unexpected end of string'],
    ['// a\n{}', 'line 1: invalid comment token'],
    ['{ "a": "\t" }', 'line 1: invalid character'],
    [' \n', 'it is empty'],
  ])('%j names the first one, and quotes nothing', (text, mistake) => {
    expect(jsonIn('a.json', text)).toEqual(either.left(`a.json is not JSON (${mistake}).`))
  })
})

it('a transaction may come from a file too', async () => {
  const mistakesIn = async (text: string | Buffer) =>
    txn({ ...call, args: ['-'], io: { stdin: Readable.from([Buffer.from(text)]) } as unknown as Io })
  expect(await mistakesIn('{ "then": [], }')).toMatchObject({
    _tag: 'Usage',
    message: expect.stringContaining('not JSON (line 1: a comma too many). Send { "if"'),
  })
  expect(await mistakesIn(utf16('{ "than": [] }'))).toMatchObject({ message: expect.stringContaining('only the lists if, then and else') })
})

describe('keys, one a line', () => {
  const read = (bytes: string | Buffer) =>
    lastValueFrom(
      from(linesOf(Readable.from([Buffer.from(bytes)]), 100)).pipe(
        map(({ text }) => text),
        toArray(),
      ),
    )

  it('may begin with a byte order mark, which is a character in any later line', async () => {
    expect(await read('\uFEFFa\n\uFEFFb\r\n')).toEqual(['a', '\uFEFFb'])
    expect(await read('\uFEFF\na')).toEqual(['a'])
  })

  it('in UTF-16 are refused', async () => {
    await expect(read(utf16('a\nb'))).rejects.toThrow('line 1 is not UTF-8: save the file as UTF-8, not as UTF-16')
    await expect(read(Buffer.from('a\nb', 'utf16le'))).rejects.toThrow('line 1 has zero characters, as UTF-16 has')
  })
})
