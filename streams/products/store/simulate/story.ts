import type { StoreCommand } from '../../../../src/products/store/format/command.js'
import { stateToJson } from '../../../../src/values/json.js'
import type { DispatchEnding } from '../dispatch/dispatch.js'
import type { StoreRule } from './result.js'
import { cut, type StoryFailure, type Story } from '../../../testing/runtime/story.js'
import type { VirtualRun } from '../../../testing/runtime/process.js'

export type StoreRun = VirtualRun<StoreRule>
export type StoreStory = Story<StoreRule>
export type StoreFailure = StoryFailure<StoreRule>

export const commandText = ({ type, payload }: StoreCommand, user: string | null = null): string =>
  `${type}${payload === undefined ? '' : ` ${stateToJson(payload)}`}${user === null ? '' : ` of ${user}`}`

export const endText = (end: DispatchEnding): string => {
  if ('reason' in end) return `${end._tag} (${stateText(end.reason ?? null)})`
  return 'message' in end ? `${end._tag} (${end.message})` : end._tag
}

export const stateText = (state: unknown): string => cut(stateToJson(state), 500)
