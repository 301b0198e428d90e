import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { entryIn } from '../../cli/client/jsonLines.js'
import { permissionText } from '../../cli/client/users.js'
import { keyLine } from '../../cli/client/values.js'
import { withoutReturns } from '../../cli/io.js'
import { recordingIn } from '../../streams/replica/recording.js'
import { columns } from '../../cli/view/columns.js'
import { fit, piece } from '../../cli/view/paint.js'
import { printableLines } from '../../streams/base/text/printable.js'
import { textIn } from '../../streams/base/text/file.js'
import { marbles } from '../../streams/testing/scenario/marbles.js'
import { transcript } from '../../streams/testing/transcript.js'

describe('keys and names in a terminal', () => {
  const [name, shown] = ['a\x1b[2J\n\u009b\u202e\\', 'a\\x1b[2J\\n\\u009b\\u202e\\']

  it('are text on one line', () => {
    expect(keyLine({ key: name, value: Buffer.from('\u009b'), createRevision: 1, modRevision: 1, version: 1 })).toBe(`${shown}\t\\u009b\n`)
    expect(permissionText({ may: 'read', prefix: name })).toBe(`read\t${shown}*`)
    expect(columns([[name]])).toBe(`${shown}\n`)
  })

  it('keep their meaning in JSON', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (more) => {
        const line = printableLines(JSON.stringify(`${name}\x7f${more}`))
        expect([JSON.parse(line), /\p{Cc}/u.test(line)]).toEqual([`${name}\x7f${more}`, false])
      }),
    )
  })

  it('line up, also if they are wide', () => {
    expect(columns(['用户', '👩‍💻', 'e\u0301', 'abcde'].map((text) => [text, '|']))).toBe('用户   |\n👩‍💻     |\ne\u0301      |\nabcde  |\n')
    expect(fit([piece('用户用户')], 6)).toEqual([piece('用户…')])
  })
})

describe.each(['\r', '\r\n'])('lines that end in %j', (end) => {
  it('count in the message about a wrong encoding', () => {
    expect(textIn('f', Buffer.from(`a${end}b${end}\xff`, 'latin1'))).toMatchObject({ left: expect.stringContaining('line 3') })
  })

  it('are those of a transcript, and of its answer', () => {
    const answered = transcript('cluster 3\n\nelect n2\n')
    expect(transcript(`cluster 3${end}${end}elect n2${end}`)).toBe(answered.replaceAll('\n', end))
  })

  it('are rows of marbles', () => {
    const rows = (second: string) => () =>
      marbles(`${end}given  -a|${end}same   ${second}${end}`, { values: { a: 1 }, run: ({ hot }) => ({ same: hot('given') }) })
    expect(rows('-a|')).not.toThrow()
    expect(rows('a-|')).toThrow('The marbles differ')
  })
})

it('a file of variables may have CRLF', () => {
  expect(withoutReturns({ RXRAFT_DATA: '/data\r', OTHER: 'x\r' })).toEqual({ RXRAFT_DATA: '/data', OTHER: 'x\r' })
})

it.each(['{"key":"a","base64":"not base64!"}', '{"key":"a","value":"\\ud800"}'])('an import refuses %s', (text) => {
  expect(() => entryIn({ number: 7, text, endByte: 0 })).toThrow(/line 7 has .*: correct it/)
})

it('the flight recorder takes an eighth of a small quota', () => {
  const sizes = [null, 80e6, 1e6].map((quota) => recordingIn('data', undefined, quota).maxBytes)
  expect([...sizes, recordingIn('data', 5e6, 1e6).maxBytes]).toEqual([64 << 20, 10e6, 1 << 20, 5e6])
})
