import { freeze, Immer } from 'immer'
import type { RaftEvent } from './event.js'
import { checked } from './invariants.js'
import { isUnchanged, type Server, type ServerDraft } from './state/server.js'
import { recipe, type Step } from './step.js'

/** The settings of immer are ours alone: a program may change those of its own copy. */
const immer = new Immer({ autoFreeze: false })

/**
 * Runs the rules as a recipe of immer, and checks the invariants as `checkedStep` does. Both have the same results, but
 * this step freezes each new state, so that no reader can change it. It also freezes the parts that the new state
 * shares with `server`, such as the settings. Unchanged parts are identical.
 *
 * @example
 * const replay = (server: Server, events: ReadonlyArray<RaftEvent>, at: number): Server =>
 *   events.reduce((reached, event) => immerStep(reached, event, at).server, server)
 */
export const immerStep = (server: Server, event: RaftEvent, at: number): Step => {
  let effects: Step['effects'] = []
  const next = immer.produce(server, (draft: ServerDraft) => {
    effects = recipe(server, oneLevel(server, draft), event, at)
  })
  // immer also counts a field as changed that a rule has replaced and then restored.
  return checked(server, event, { server: isUnchanged(server, next) ? server : frozen(next), effects })
}

/**
 * The draft of `server`, without drafts of its parts. Rules replace a part and never write into it, and they put parts
 * into effects, where a draft would be revoked. immer drafts only a part that is still the one of `server`, so such a
 * part is read from `server` itself.
 */
const oneLevel = (server: Server, draft: ServerDraft): ServerDraft => {
  const replaced = new Set<keyof Server>()
  return new Proxy({} as ServerDraft, {
    get: (_, field: keyof Server) => (replaced.has(field) ? draft[field] : server[field]),
    set: (_, field: keyof Server, part: unknown) => {
      if (part === server[field]) replaced.delete(field)
      else replaced.add(field)
      return Reflect.set(draft, field, part)
    },
  })
}

/** Freezes a state deeply. A log is frozen without its entries, because its chunks grow in place. */
export const frozen = (server: Server): Server => {
  const { base, configuration } = Object.freeze(server.log)
  freeze(base, true)
  freeze(configuration, true)
  return freeze(server, true)
}
