import { either } from 'fp-ts'
import * as t from 'io-ts'
import { Incarnation } from '../../../src/raft/ids.js'
import { Run } from '../../../src/raft/state/runs.js'
import { frameOf, frameType } from './frame.js'

/*
 * The greeting announces the server of group 0, as every version reads it. Version 5 announces the other groups with a
 * frame for each, before the first message of the group. It announces group 0 too, if its server comes or leaves later.
 */

const Announcement = t.readonly(
  t.type({
    group: t.refinement(t.number, (n) => Number.isSafeInteger(n) && n >= 0 && n < 2 ** 32, 'Group'),
    /** The name of the replica: that of the data directory, unless the group was removed from there before. */
    incarnation: Incarnation,
    /** Settings that must be the same on all servers of the group. */
    constants: t.record(t.string, t.union([t.number, t.string, t.boolean])),
    run: t.union([Run, t.undefined]),
  }),
  'Announcement',
)

/** The server of a group at one end of a connection. */
export type Announcement = t.TypeOf<typeof Announcement>

export const announcementFrame = (announcement: Announcement): Uint8Array =>
  frameOf(frameType.group, Buffer.from(JSON.stringify(announcement)))

/** The announcement in a frame; null if this version does not understand it. */
export const readAnnouncement = (payload: Uint8Array): Announcement | null => {
  const json = either.tryCatch(
    () => JSON.parse(Buffer.from(payload.buffer, payload.byteOffset, payload.length).toString()) as unknown,
    () => null,
  )
  const announcement = either.chainW((value: unknown) => Announcement.decode(value))(json)
  return either.isRight(announcement) ? announcement.right : null
}
