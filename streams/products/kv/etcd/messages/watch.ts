import { encodedOnce } from '../encodedOnce.js'
import { bytes, choice, field, flag, message, type MessageOf, optional, repeated, text, union, whole } from '../protobuf.js'
import { event, header } from './kv.js'

/** `filters`: 0 leaves out puts, 1 deletes. */
const createRequest = message({
  key: field(1, bytes),
  rangeEnd: field(2, bytes),
  startRevision: field(3, whole),
  progressNotify: field(4, flag),
  filters: repeated(5, choice('NOPUT', 'NODELETE')),
  prevKv: field(6, flag),
  watchId: field(7, whole),
  fragment: field(8, flag),
})
export type WatchCreateRequest = MessageOf<typeof createRequest>

const cancelRequest = message({ watchId: field(1, whole) })
const progressRequest = message({})

export const watchRequest = union({
  Create: [1, () => createRequest, 'create_request'],
  Cancel: [2, () => cancelRequest, 'cancel_request'],
  Progress: [3, () => progressRequest, 'progress_request'],
})
export type WatchRequest = MessageOf<typeof watchRequest>

export const watchResponse = message({
  header: optional(1, header),
  watchId: field(2, whole),
  created: field(3, flag),
  canceled: field(4, flag),
  compactRevision: field(5, whole),
  cancelReason: field(6, text),
  fragment: field(7, flag),
  // Many watches may send the same event.
  events: repeated(11, encodedOnce(event)),
})
export type WatchResponse = MessageOf<typeof watchResponse>
