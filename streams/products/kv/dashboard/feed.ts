import { type Draft, Immer, type Patch } from 'immer'
import { loadPatches } from '../../../base/immerPatches.js'

/** The update that brings a reader from its state to the current one. */
export type FeedEvent<State> =
  | { readonly _tag: 'State'; readonly id: string; readonly state: State }
  | { readonly _tag: 'Patches'; readonly id: string; readonly patches: ReadonlyArray<Patch> }

/**
 * A state that readers follow by its changes, as patches of immer. The last `maxSteps` changes are kept. A reader who
 * has missed more, or who comes from another feed, gets the whole state.
 */
export class Feed<State extends object> {
  private readonly immer = new Immer()
  private steps: ReadonlyArray<ReadonlyArray<Patch>> = []
  private last = 0

  /** `name` distinguishes this feed from those of other servers and of earlier starts. */
  constructor(
    private state: State,
    private readonly name: string,
    private readonly maxSteps: number,
  ) {
    loadPatches()
  }

  change(recipe: (draft: Draft<State>) => void): void {
    const [next, patches] = this.immer.produceWithPatches(this.state, (draft) => {
      recipe(draft as Draft<State>)
    })
    if (patches.length === 0) return
    this.state = next as State
    this.steps = [...this.steps, patches].slice(-this.maxSteps)
    this.last++
  }

  /** The updates for a reader who has seen `id`, or nothing. Null if there are none. */
  since(id: string | null): FeedEvent<State> | null {
    const now = `${this.name}-${this.last}`
    if (id === now) return null
    const [, name, step] = /^(\w+)-(\d+)$/.exec(id ?? '') ?? []
    const missed = this.last - Number(step)
    return name === this.name && missed > 0 && missed <= this.steps.length
      ? { _tag: 'Patches', id: now, patches: this.steps.slice(-missed).flat() }
      : { _tag: 'State', id: now, state: this.state }
  }
}

/** Makes a draft equal to `next`, and touches only what differs. So the patches are short. */
export const assignChanges = (draft: object, next: object): void => {
  const to = draft as Record<string, unknown>
  if (Array.isArray(draft) && Array.isArray(next) && draft.length > next.length) draft.length = next.length
  for (const name of Object.keys(to)) if (!Object.hasOwn(next, name)) Reflect.deleteProperty(to, name)
  for (const [name, value] of Object.entries(next) as ReadonlyArray<[string, unknown]>) {
    const old = to[name]
    if (old === value) continue
    if (isTree(old) && isTree(value) && Array.isArray(old) === Array.isArray(value)) assignChanges(old, value)
    else to[name] = value
  }
}

const isTree = (value: unknown): value is object => typeof value === 'object' && value !== null
