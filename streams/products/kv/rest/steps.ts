import { problem } from '../../../base/http/answer.js'
import { reply } from '../../../base/http/send.js'
import { chunksOf } from '../../../base/http/chunks.js'
import { contentsOf } from '../../../replica/recorder/ring.js'
import type { Route } from './route.js'

/** Sends what this server recorded of its last steps: each file after its length (u32). */
export const onSteps: Route['answer'] = ({ context, res }) => {
  const { steps } = context.options
  if (steps === null) return reply(context, res, notRecorded)
  reply(context, res, {
    status: 200,
    headers: { 'content-type': 'application/octet-stream', 'cache-control': 'no-store' },
    body: { _tag: 'Chunked', holds: 0, chunks: piecesOf(steps) },
  })
}

function* piecesOf(directory: string): Generator<Uint8Array> {
  for (const file of contentsOf(directory)) {
    const length = Buffer.alloc(4)
    length.writeUInt32LE(file.length)
    yield length
    yield* chunksOf(file)
  }
}

const notRecorded = problem(404, 'NotRecorded', 'This server does not record its steps: start it without --recorder-bytes 0.')
