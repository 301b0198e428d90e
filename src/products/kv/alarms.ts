import { either } from 'fp-ts'
import type { SetAlarm } from './alarmCommands.js'
import { crc32 } from '../../crc32.js'
import { encodeRequest, openRequest } from './requestCodec.js'
import type { Draft } from './store.js'

/** Notes that the disk of a server is nearly full, or no longer so. Returns the alarms that stand now, in order. */
export const setAlarm = (draft: Draft, { server, stands }: SetAlarm): ReadonlyArray<string> => {
  const others = draft.alarms.filter((other) => other !== server)
  draft.alarms = stands ? [...others, server].sort() : others
  return draft.alarms
}

/** The bytes of a request without its command, which is refused because the disks of `servers` are nearly full. */
export const declined = (request: Uint8Array, servers: ReadonlyArray<string>): Uint8Array => {
  const opened = openRequest(request)
  if (either.isLeft(opened)) return request
  const { commandBytes, ...rest } = opened.right
  return encodeRequest({ ...rest, command: { _tag: 'Decline', hash: crc32(commandBytes), servers } })
}
