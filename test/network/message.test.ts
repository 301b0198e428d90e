import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { either } from 'fp-ts'
import { commandEntry, type Entry, noopEntry } from '../../src/raft/state/entry.js'
import { votersOnly } from '../../src/raft/state/configuration.js'
import { logIndex, messageSeq, nodeId, term, maxTerm } from '../../src/raft/ids.js'
import { Message } from '../../src/raft/messages.js'
import { admit } from '../../streams/network/inbound.js'
import { decodeMessage, encodeMessage, maxEntriesPerMessage, messageByteLength, writeMessage } from '../../streams/wire/message.js'
import { message } from './arbitraries.js'

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const ends = { from: nodeId('n1'), to: nodeId('n2') }

const golden: ReadonlyArray<readonly [Message, string]> = [
  [
    {
      _tag: 'RequestVote',
      ...ends,
      seq: messageSeq(7),
      term: term(3),
      candidateId: nodeId('n1'),
      lastLogIndex: logIndex(258),
      lastLogTerm: term(2),
      transfer: false,
    },
    '01 026e31 026e32 0700000000000000 030000000000 0201000000000000 020000000000 00',
  ],
  [
    { _tag: 'RequestVoteReply', ...ends, re: messageSeq(7), term: term(3), voteGranted: true },
    '02 026e31 026e32 0700000000000000 030000000000 01',
  ],
  [
    {
      _tag: 'PreVote',
      ...ends,
      seq: messageSeq(7),
      term: term(3),
      candidateId: nodeId('n1'),
      lastLogIndex: logIndex(258),
      lastLogTerm: term(2),
    },
    '07 026e31 026e32 0700000000000000 030000000000 0201000000000000 020000000000',
  ],
  [
    { _tag: 'PreVoteReply', ...ends, re: messageSeq(7), term: term(3), voteGranted: true },
    '08 026e31 026e32 0700000000000000 030000000000 01',
  ],
  [
    {
      _tag: 'AppendEntries',
      ...ends,
      seq: messageSeq(2 ** 53 - 1),
      term: term(maxTerm),
      leaderId: nodeId('n1'),
      prevLogIndex: logIndex(2 ** 32),
      prevLogTerm: term(2),
      leaderCommit: logIndex(9),
      entries: [noopEntry(term(2)), commandEntry(term(2 ** 40), Uint8Array.of(0xab, 0xcd))],
    },
    '03 026e31 026e32 ffffffffffff1f00 ffffffffffff 0000000001000000 020000000000 0900000000000000' +
      ' 01 020000000000 00000000  00 000000000001 02000000 abcd',
  ],
  [
    { _tag: 'AppendEntriesReply', ...ends, re: messageSeq(1), term: term(3), success: true, matchIndex: logIndex(5), conflict: null },
    '04 026e31 026e32 0100000000000000 030000000000 01 0500000000000000 00',
  ],
  [
    {
      _tag: 'AppendEntriesReply',
      ...ends,
      re: messageSeq(1),
      term: term(3),
      success: false,
      matchIndex: logIndex(0),
      conflict: { term: null, index: logIndex(4) },
    },
    '04 026e31 026e32 0100000000000000 030000000000 00 0000000000000000 01 0400000000000000',
  ],
  [
    {
      _tag: 'AppendEntriesReply',
      ...ends,
      re: messageSeq(1),
      term: term(3),
      success: false,
      matchIndex: logIndex(0),
      conflict: { term: term(2), index: logIndex(4) },
    },
    '04 026e31 026e32 0100000000000000 030000000000 00 0000000000000000 02 0400000000000000 020000000000',
  ],
  [{ _tag: 'ReadIndex', ...ends, seq: messageSeq(1), term: term(3) }, '09 026e31 026e32 0100000000000000 030000000000'],
  [
    { _tag: 'ReadIndexReply', ...ends, re: messageSeq(1), term: term(3), index: logIndex(5) },
    '0a 026e31 026e32 0100000000000000 030000000000 01 0500000000000000',
  ],
  [
    { _tag: 'ReadIndexReply', ...ends, re: messageSeq(1), term: term(3), index: null },
    '0a 026e31 026e32 0100000000000000 030000000000 00 0000000000000000',
  ],
  [
    { _tag: 'TimeoutNow', ...ends, seq: messageSeq(7), term: term(3), leaderId: nodeId('n1') },
    '0b 026e31 026e32 0700000000000000 030000000000',
  ],
  [
    {
      _tag: 'Propose',
      ...ends,
      seq: messageSeq(7),
      term: term(3),
      heard: messageSeq(9),
      commands: [Uint8Array.of(), Uint8Array.of(0xab, 0xcd)],
    },
    '0c 026e31 026e32 0700000000000000 030000000000 0900000000000000 02000000 00000000 02000000 abcd',
  ],
  [
    { _tag: 'ProposeReply', ...ends, re: messageSeq(7), term: term(3), firstIndex: logIndex(5), count: 2, refusal: null },
    '0d 026e31 026e32 0700000000000000 030000000000 0500000000000000 02000000 00',
  ],
  [
    {
      _tag: 'ProposeReply',
      ...ends,
      re: messageSeq(7),
      term: term(3),
      firstIndex: logIndex(0),
      count: 0,
      refusal: { _tag: 'Transferring', to: nodeId('n3') },
    },
    '0d 026e31 026e32 0700000000000000 030000000000 0000000000000000 00000000 01 026e33',
  ],
  [
    {
      _tag: 'ProposeReply',
      ...ends,
      re: messageSeq(7),
      term: term(3),
      firstIndex: logIndex(5),
      count: 1,
      refusal: { _tag: 'Overloaded', limit: 'maxLogBytes' },
    },
    '0d 026e31 026e32 0700000000000000 030000000000 0500000000000000 01000000 05',
  ],
]

describe('a message as bytes', () => {
  it.each(golden.map(([value, bytes]) => ({ kind: value._tag, value, bytes })))(
    '$kind has the same bytes as always',
    ({ value, bytes }) => {
      const expected = bytes.replaceAll(' ', '')
      expect(hex(encodeMessage(value))).toBe(expected)
      expect(decodeMessage(Uint8Array.from(Buffer.from(expected, 'hex')))).toEqual(either.right(value))
    },
  )

  it('decodes to the same message', async () => {
    await fc.assert(
      fc.property(message, (value) => {
        const bytes = encodeMessage(value)
        expect(bytes.length).toBe(messageByteLength(value))
        expect(admit(bytes)).toEqual({ _tag: 'Received', message: value })
      }),
    )
  })

  it('can be written anywhere into a larger buffer, and changes nothing beside it', async () => {
    await fc.assert(
      fc.property(message, fc.nat(9), (value, offset) => {
        const target = new Uint8Array(offset + messageByteLength(value) + 3).fill(0x55)
        expect(writeMessage(value, target, offset)).toBe(target.length - 3)
        expect(hex(target)).toBe('55'.repeat(offset) + hex(encodeMessage(value)) + '555555')
      }),
    )
  })

  it('does not copy commands', () => {
    const value = golden[4]![0]
    const bytes = encodeMessage(value)
    const decoded = decodeMessage(bytes)
    const entries =
      either.isRight(decoded) && Message.is(decoded.right) && decoded.right._tag === 'AppendEntries' ? decoded.right.entries : []
    expect(entries.map(({ command }) => command.buffer === bytes.buffer)).toEqual([true, true])
  })

  it('throws for a term beyond 48 bits', () => {
    expect(() =>
      encodeMessage({ _tag: 'RequestVoteReply', ...ends, re: messageSeq(1), term: term(maxTerm + 1), voteGranted: true }),
    ).toThrow(RangeError)
  })
})

it.each(golden.map(([message]) => message))('$_tag has whole numbers from 0 on, and lists, where it should', (message) => {
  const wrong: ReadonlyArray<unknown> = [-1, 0.5, NaN, Infinity, 2 ** 53, '1', undefined]
  const accepted = Object.entries(message).flatMap(([field, value]) =>
    typeof value === 'number' || typeof value === 'object'
      ? wrong.filter((other) => Message.is({ ...message, [field]: other })).map((other) => `${field}: ${String(other)}`)
      : [],
  )
  expect(accepted).toEqual([])
})

it('a conflict has a term or none, and an index', () => {
  const message = golden.find(([message]) => message._tag === 'AppendEntriesReply' && message.conflict !== null)![0]
  const isTaken = (conflict: unknown): boolean => Message.is({ ...message, conflict })
  expect([null, { term: null, index: 4 }, { term: 2, index: 4 }].map(isTaken)).toEqual([true, true, true])
  expect([{}, { term: 2 }, { index: 4 }, { term: -1, index: 4 }, { term: 2, index: '4' }].filter(isTaken)).toEqual([])
})

it('entries have a term, a kind, and their size in bytes', () => {
  const message = golden.find(([{ _tag }]) => _tag === 'AppendEntries')![0]
  const entry = noopEntry(message.term)
  const isTaken = (...entries: ReadonlyArray<unknown>): boolean => Message.is({ ...message, entries })
  expect(isTaken(entry, entry)).toBe(true)
  const wrong = [null, undefined, 'entry', 7, [], {}, { ...entry, term: -1 }, { ...entry, kind: 'vote' }, { ...entry, command: 'x' }]
  expect([...wrong, { ...entry, size: entry.size + 1 }].filter((other) => isTaken(entry, other))).toEqual([])
})

describe('bytes are refused', () => {
  const bytes = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text.replaceAll(' ', ''), 'hex'))
  const [, vote] = golden[0]!
  const [, readable] = golden.find(([{ _tag }]) => _tag === 'ReadIndexReply')!

  it.each([
    ['nothing', '', '0 bytes end in the middle of a message'],
    ['another tag', '63' + vote.slice(2), 'no message begins with 99'],
    ['a byte too few', vote.slice(0, -2), '35 bytes end in the middle of a message'],
    ['a byte too many', vote + '00', '1 bytes are left over after the message'],
    ['a damaged entry', golden[4]![1] + '07', 'the bytes after leaderCommit are not a run of 16384 entries at most'],
    ['an unknown conflict', golden[5]![1].slice(0, -2) + '03', 'conflict begins with 3, not with 0, 1 or 2'],
    [
      'an index of a server that does not lead',
      readable.slice(0, -19) + '000500000000000000',
      'index is 5 in an answer of a server that does not lead',
    ],
    ['an unknown answer to ReadIndex', readable.slice(0, -19) + '020500000000000000', 'leads is 2, not 0 or 1'],
  ])('%s', (_, text, reason) => {
    expect(decodeMessage(bytes(text))).toEqual(either.left(reason))
  })

  const append = (entries: ReadonlyArray<Entry>): Message => ({
    _tag: 'AppendEntries',
    ...ends,
    seq: messageSeq(1),
    term: term(1),
    leaderId: nodeId('n1'),
    prevLogIndex: logIndex(0),
    prevLogTerm: term(0),
    leaderCommit: logIndex(0),
    entries,
  })
  const times = (count: number, entry: Entry): ReadonlyArray<Entry> => Array.from({ length: count }, () => entry)

  it('with more entries than any server sends; at the limit they are accepted', () => {
    expect(admit(encodeMessage(append(times(maxEntriesPerMessage, noopEntry(term(1))))))._tag).toBe('Received')
    expect(admit(encodeMessage(append(times(maxEntriesPerMessage + 1, noopEntry(term(1))))))).toMatchObject({
      reason: 'the bytes after leaderCommit are not a run of 16384 entries at most',
    })
  })

  it('with larger configurations than any server has, without reading them', () => {
    const configuration = (size: number): Entry => ({ term: term(1), kind: 'configuration', size, command: new Uint8Array(size) })
    expect(either.isRight(decodeMessage(encodeMessage(append(times(2, configuration(1 << 19))))))).toBe(true)
    expect(decodeMessage(encodeMessage(append([...times(2, configuration(1 << 19)), configuration(1)])))).toEqual(
      either.left('more than 1048576 bytes of configurations'),
    )
  })

  it('with more commands than any server sends', () => {
    const propose = (count: number): Message => ({
      _tag: 'Propose',
      ...ends,
      seq: messageSeq(1),
      term: term(1),
      heard: messageSeq(1),
      commands: Array.from({ length: count }, () => Uint8Array.of()),
    })
    expect(admit(encodeMessage(propose(maxEntriesPerMessage)))._tag).toBe('Received')
    expect(admit(encodeMessage(propose(maxEntriesPerMessage + 1)))).toMatchObject({ reason: 'more than 16384 commands' })
    expect(admit(encodeMessage(propose(0)))._tag).toBe('Rejected')
  })

  it.each([
    { that: 'names an index and no command', firstIndex: 4, count: 0 },
    { that: 'names a command and no index', firstIndex: 0, count: 1 },
    { that: 'ends beyond all indexes', firstIndex: Number.MAX_SAFE_INTEGER, count: 1 },
  ])('with an answer to proposals that $that', ({ firstIndex, count }) => {
    const reply = { _tag: 'ProposeReply', ...ends, re: messageSeq(1), term: term(1), refusal: null } as const
    expect(admit(encodeMessage({ ...reply, firstIndex: logIndex(firstIndex), count }))._tag).toBe('Rejected')
  })

  it('but not with the empty answer by which a leader says that it still holds the proposals', () => {
    const reply = { _tag: 'ProposeReply', ...ends, re: messageSeq(1), term: term(1), refusal: null } as const
    expect(admit(encodeMessage({ ...reply, firstIndex: logIndex(0), count: 0 }))._tag).toBe('Received')
  })

  it('with a snapshot whose configuration has other fields', () => {
    const bytes = encodeMessage({
      _tag: 'InstallSnapshot',
      from: nodeId('n1'),
      to: nodeId('n2'),
      seq: messageSeq(1),
      term: term(1),
      leaderId: nodeId('n1'),
      lastIncludedIndex: logIndex(1),
      lastIncludedTerm: term(1),
      configuration: votersOnly([nodeId('n1')]),
      offset: 0,
      data: Uint8Array.of(1),
      done: true,
    })
    expect(admit(bytes)._tag).toBe('Received')
    const reason = 'the configuration of a snapshot has other fields than this version of the protocol'
    const renamed = Buffer.from(bytes)
    renamed.write('V', renamed.indexOf('version'))
    expect(admit(Uint8Array.from(renamed))).toMatchObject({ reason })
    const end = bytes.lastIndexOf('}'.charCodeAt(0)) + 1
    const longer = Buffer.concat([bytes.subarray(0, end), Buffer.from(' '), bytes.subarray(end)])
    longer[longer.indexOf('{') - 4]!++ // The number of bytes.
    expect(admit(Uint8Array.from(longer))).toMatchObject({ reason })
  })

  it('that are only the beginning of a message', async () => {
    await fc.assert(
      fc.property(
        message.filter(({ _tag }) => _tag !== 'AppendEntries'),
        (value) => {
          const whole = encodeMessage(value)
          for (let length = 0; length < whole.length; length++) expect(either.isLeft(decodeMessage(whole.subarray(0, length)))).toBe(true)
        },
      ),
      { numRuns: 30 },
    )
  })

  it('that were changed never throw, and an accepted message has exactly these bytes', async () => {
    const change = fc.oneof(
      fc.record({ at: fc.nat(), byte: fc.nat(255) }),
      fc.record({ cutTo: fc.nat() }),
      fc.record({ append: fc.uint8Array({ minLength: 1, maxLength: 20 }) }),
    )
    await fc.assert(
      fc.property(message, fc.array(change, { minLength: 1, maxLength: 6 }), (value, changes) => {
        let mutated: Uint8Array = encodeMessage(value)
        for (const c of changes) {
          if ('at' in c) mutated[c.at % Math.max(1, mutated.length)] = c.byte
          else if ('cutTo' in c) mutated = mutated.slice(0, c.cutTo % (mutated.length + 1))
          else mutated = Uint8Array.from([...mutated, ...c.append])
        }
        const event = admit(mutated)
        expect(hex(event._tag === 'Received' ? encodeMessage(event.message) : mutated)).toBe(hex(mutated))
      }),
      { numRuns: 2_000 },
    )
  })

  it('that are random never throw, and the work is bounded by their number', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 600 }), fc.constantFrom(0, 1, 2, 3, 4), (noise, tag) => {
        const decoded = decodeMessage(Uint8Array.from([tag, ...noise]))
        if (either.isLeft(decoded)) return
        const entries = Object.getOwnPropertyDescriptor(decoded.right, 'entries')?.value as ReadonlyArray<unknown> | undefined
        expect(entries?.length ?? 0).toBeLessThanOrEqual(noise.length / 11)
      }),
      { numRuns: 2_000 },
    )
  })
})
