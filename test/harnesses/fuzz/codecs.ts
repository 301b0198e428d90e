import * as fc from 'fast-check'
import { crc32 } from 'node:zlib'
import { nodeId } from '../../../src/raft/ids.js'
import type { Entry } from '../../../src/raft/state/entry.js'
import { anonymous, emptyStore, encodeRequest } from '../../../src/products/kv/index.js'
import { applyAll } from '../../../src/products/kv/apply.js'
import { decodeRequest } from '../../../src/products/kv/requestCodec.js'
import { encodeResult } from '../../../src/products/kv/resultCodec.js'
import { decodeResult } from '../../products/kv/decodeResult.js'
import { decodeSnapshot, encodeSnapshot } from '../../../src/products/kv/snapshot.js'
import { decodeReplies, decodeRequests, encodeReplies, encodeRequests } from '../../../streams/products/kv/batchCodec.js'
import { encodePiece, parameters, splitUrl } from '../../../streams/products/kv/url.js'
import { sseReader } from '../../../streams/base/http/sse.js'
import { messageIn } from '../../../streams/products/kv/json/events.js'
import { jsonOfChange } from '../../../streams/products/kv/json/items.js'
import { announcementFrame, readAnnouncement } from '../../../streams/network/tcp/announcement.js'
import { FrameReader, frameOf, frameType, messageIn as framedMessageIn } from '../../../streams/network/tcp/frame.js'
import { greetingTo, helloFrame, readGreeting, welcomeFrame } from '../../../streams/network/tcp/greeting.js'
import { unknownUser } from '../../../streams/network/network.js'
import { settingsFor, tcpSettings } from '../../../streams/network/tcp/options.js'
import { closeFrame, readClose } from '../../../streams/network/tcp/refusal.js'
import { keepAlive, writtenIn } from '../../../streams/network/tcp/keepAlive.js'
import { admit } from '../../../streams/network/inbound.js'
import { PageMessage, ServerMessage } from '../../../src/products/store/page/messages.js'
import { parseMessage as pageMessageIn } from '../../../streams/products/store/page/framing.js'
import { toJson } from '../../../src/values/json.js'
import {
  encodeSegmentHeader,
  decodeSegmentHeader,
  pointerByteLength,
  readHardState,
  readPacked,
  readPointer,
  writePointer,
} from '../../../streams/storage/disk/payload.js'
import { decodeIdentity, encodeIdentity, encodeIdentityCopy } from '../../../streams/storage/disk/identity.js'
import { entriesByteLength, writeEntries } from '../../../streams/wire/entries.js'
import { encodeMessage } from '../../../streams/wire/message.js'
import { aKeyCommand, anyKey, aRequest, aResult, aValue } from '../../products/kv/arbitraries.js'
import { message } from '../../network/arbitraries.js'
import { configuration, incarnation, pointer } from '../../storage/values.js'

/** A reader of bytes that another process wrote. Whatever they are, it reads or refuses them, and never throws. */
export interface Codec {
  readonly name: string
  /** Bytes to begin with. */
  readonly samples: (seed: number) => Promise<ReadonlyArray<Uint8Array>>
  readonly read: (bytes: Buffer) => unknown
}

const numRuns = 300
const sampled =
  <A>(arbitrary: fc.Arbitrary<A>, encode: (value: A) => Uint8Array) =>
  async (seed: number): Promise<ReadonlyArray<Uint8Array>> =>
    (await fc.sample(arbitrary, { numRuns, seed })).map(encode)

const settings = settingsFor(
  unknownUser,
  tcpSettings({
    id: 'n1',
    clusterId: 'test',
    incarnation,
    listen: { host: '127.0.0.1', port: 0 },
    peers: { n2: { host: '127.0.0.1', port: 1 } },
  }),
)
const greeting = greetingTo(nodeId('n2'), settings)
const anyone = { from: null, to: null }

const readFrame = (type: number, payload: Uint8Array): boolean => {
  if (type === frameType.hello || type === frameType.welcome) readGreeting(payload, settings)
  if (type === frameType.close) readClose(payload)
  if (type === frameType.message) admit(framedMessageIn(payload), anyone)
  if (type === frameType.alive) writtenIn(payload)
  if (type === frameType.group) readAnnouncement(payload)
  return true
}

/** The last four bytes of a snapshot are its checksum. With a wrong one nothing else is read. */
const withChecksum = (snapshot: Buffer): Buffer => {
  const end = snapshot.length - 4
  if (end >= 0) snapshot.writeUInt32LE(crc32(snapshot.subarray(0, end)), end)
  return snapshot
}

const aStore = fc.array(aKeyCommand, { maxLength: 12 }).map(
  (them) =>
    applyAll(
      emptyStore(),
      them.map((command, i) => ({ index: i + 1, command: encodeRequest({ caller: anonymous, command }) })),
    ).store,
)

const aChange = fc.record({ key: anyKey, value: aValue }).map(({ key, value }) => {
  const kv = { key, value, createRevision: 1, modRevision: 2, version: 1 }
  return jsonOfChange({ key, kv } as Parameters<typeof jsonOfChange>[0])
})

const place = { index: 7, term: 1 }
const batch = { session: 3, serial: 0 }
const pageText = fc
  .constantFrom<object>(
    {
      _tag: 'Hello',
      format: 1,
      token: 'a',
      session: 3,
      has: { history: 'h', place },
      proof: 'p',
      slices: ['a'],
      logFormat: 6,
      inherits: true,
    },
    {
      _tag: 'Propose',
      isRetry: false,
      proof: 'p',
      entry: { _tag: 'Reduce', ...batch, commands: [{ type: 'a/b', payload: { $c: Uint8Array.of(1, 2) } }] },
    },
    { _tag: 'Snapshot', history: 'h', appliedIndex: 7, version: 1, place, reduced: batch, hasSession: true, parts: 1 },
    { _tag: 'Changes', changes: [{ place, batch, patches: [{ op: 'add', path: ['a', 0], value: 'b' }] }] },
    { _tag: 'Answer', isUnsure: false, result: { _tag: 'Reduced', index: 7, problems: [null, 'b'] } },
  )
  .map(toJson)

const identity = { id: nodeId('n1'), clusterId: 'test', incarnation: settings.incarnation }
const aPointer = pointer(1, 300, 7)
const pointerBytes = Buffer.alloc(pointerByteLength(aPointer))
writePointer(aPointer, pointerBytes, 0)

const packed = (entries: ReadonlyArray<Entry>): Uint8Array => {
  const bytes = new Uint8Array(entriesByteLength(entries))
  writeEntries(entries, bytes, 0)
  return bytes
}

export const codecs: ReadonlyArray<Codec> = [
  { name: 'a message of Raft', samples: sampled(message, encodeMessage), read: (bytes) => admit(bytes) },
  {
    name: 'frames on a connection',
    samples: async (seed) => [
      helloFrame(greeting),
      welcomeFrame({ ...greeting, named: false }),
      closeFrame('frame'),
      keepAlive([
        [0, 5],
        [7, 6],
      ]),
      announcementFrame({ group: 7, incarnation: greeting.incarnation, constants: {}, run: undefined }),
      ...(await sampled(message, (one) => frameOf(frameType.message, Buffer.concat([Buffer.alloc(4), encodeMessage(one)])))(seed)),
    ],
    read: (bytes) => new FrameReader(4_096).push(bytes, readFrame),
  },
  { name: 'a request to the store', samples: sampled(aRequest, encodeRequest), read: decodeRequest },
  { name: 'a result of the store', samples: sampled(aResult, encodeResult), read: decodeResult },
  { name: 'a snapshot of the store', samples: sampled(aStore, encodeSnapshot), read: (bytes) => decodeSnapshot(withChecksum(bytes)) },
  {
    name: 'a batch of requests',
    samples: sampled(fc.array(aRequest, { maxLength: 5 }), (them) => encodeRequests(them.map(encodeRequest))),
    read: (bytes) => decodeRequests(bytes, 1_000),
  },
  { name: 'a batch of replies', samples: sampled(fc.array(aResult, { maxLength: 5 }), encodeReplies), read: decodeReplies },
  {
    name: 'events of a watch',
    samples: async (seed) => [
      // Half of a surrogate pair is no text.
      Buffer.from('data: {"revision":2,"events":[{"type":"delete","key":"\\ud83d"}]}\n\n'),
      ...(await sampled(fc.array(aChange, { maxLength: 3 }), (events) =>
        Buffer.from(`id: 2\ndata: ${JSON.stringify({ revision: 2, events })}\n\n`),
      )(seed)),
    ],
    read: (bytes) => sseReader(1 << 20)(bytes.toString()).map(({ data }) => messageIn(data)),
  },
  {
    name: 'what pages and servers of a store say to each other',
    samples: sampled(pageText, (text) => Buffer.from(text)),
    read: (bytes) => [pageMessageIn(PageMessage, bytes.toString()), pageMessageIn(ServerMessage, bytes.toString())],
  },
  {
    name: 'the query of a URL',
    samples: sampled(anyKey, (key) => Buffer.from(`/v1/keys/${encodePiece(key)}?limit=1&prefix=${encodePiece(key)}`)),
    read: (bytes) => parameters(splitUrl(bytes.toString('latin1')).query, ['limit', 'prefix']),
  },
  {
    name: 'records of a log',
    samples: async (seed) => [
      encodeSegmentHeader({
        format: 'rxraft log 2',
        group: 0,
        ...identity,
        segment: 1,
        currentTerm: aPointer.base.term,
        votedFor: null,
        base: { ...aPointer.base, configuration },
        snapshot: null,
        lastIndex: aPointer.base.index,
        commitIndex: aPointer.base.index,
      }),
      pointerBytes,
      encodeIdentity(identity),
      encodeIdentityCopy(identity),
      ...(await sampled(
        message.filter((one) => one._tag === 'AppendEntries'),
        ({ entries }) => packed(entries),
      )(seed)),
    ],
    read: (bytes) => [decodeSegmentHeader, readPointer, readHardState, readPacked, decodeIdentity].map((read) => read(bytes)),
  },
]
