import { either } from 'fp-ts'
import { concatMap, distinctUntilChanged, firstValueFrom, ignoreElements, merge, mergeMap } from 'rxjs'
import { describeStage, isInProgress } from '../../../../src/products/store/versions/rollout.js'
import { present } from '../../../base/rx/present.js'
import type { Store } from '../createStore.js'
import { DispatchError } from '../dispatch/dispatch.js'
import { missingSlicesOf, type StoreInternals } from '../internals.js'
import { InvalidCommand } from '../../../../src/products/store/reduce/rootReducer.js'
import type { AnyReducer } from '../../../../src/products/store/reduce/reducer.js'
import { fromJson, toJson } from '../../../../src/values/json.js'
import { ActivationError } from '../versions/activation.js'
import type { Answers, Caller } from '../../../replica/admin/answers.js'
import { done, elsewhere, type Ending, refused, type RequestOf, unknown } from '../../../replica/admin/protocol.js'
import { follow } from '../../../replica/admin/follow.js'
import { keepLastErrors } from '../../../replica/admin/lastErrors.js'
import { storeLines, thrownInStore } from './storeLines.js'
import { type Administered, behind, raftAnswers, type StatusOfKind } from '../../../replica/admin/raftAnswers.js'
import { showState } from '../../../replica/admin/showState.js'
import { storeNotation } from './storeNotation.js'

type AnyStore = Pick<Store<unknown>, 'id' | 'activate' | 'getVersion' | 'size' | 'hashAlarm$'>

/** The requests that a replica of `openStore` answers. */
export const storeAnswers = (replica: Administered, store: AnyStore, internals: StoreInternals): Answers => {
  const { replica$, isStopped$ } = internals
  const outvoted = (): Ending | null =>
    isStopped$.value ? elsewhere('Unavailable', `The state of ${store.id} differs from that of the majority: see \`rxraft status\`.`) : null
  const unfit = async (): Promise<Ending | null> => (await behind(replica)) ?? outvoted()
  const lastErrors = keepLastErrors(thrownInStore(replica$), internals.stopped$, replica.scheduler)
  const status = (): StatusOfKind => {
    const { version = null, activation = null, formerCode = null } = replica.health()
    return { version, activation, formerCode, store: { ...store.size(), hashAlarm: present(store.hashAlarm$)?.message ?? null } }
  }
  return {
    ...raftAnswers(replica, status),
    State: async (request, { write }) =>
      (request.isStale ? outvoted() : await unfit()) ?? showState(replica$.value, request, write, storeNotation),
    Follow: async (request, caller) =>
      unknownType(internals, request.prefix, (type) => type.startsWith(request.prefix)) ??
      (await unfit()) ??
      follow({ ...storeLines(replica$, request), lastErrors: lastErrors(request), unfit, scheduler: replica.scheduler }, caller),
    Activate: async (request, caller) => (await unfit()) ?? activate(store, internals, request, caller),
    Dispatch: async (request, caller) =>
      unknownType(internals, request.type, (type) => type === request.type) ??
      (await unfit()) ??
      dispatch(store, internals, request, caller),
  }
}

/** Each stage is a piece of output. If the caller leaves, the activation goes on. */
const activate = async (
  store: AnyStore,
  { replica$ }: StoreInternals,
  { version }: RequestOf<'Activate'>,
  { signal, write, log }: Caller,
): Promise<Ending> => {
  const reporting$ = replica$.pipe(
    mergeMap(({ rollout: { stage }, version: active }) => (isInProgress(stage) ? [describeStage(stage, active)] : [])),
    distinctUntilChanged(),
    concatMap((sentence) => write(sentence)),
    ignoreElements(),
  )
  log(`asks for the activation of version ${version}`)
  try {
    const active = await firstValueFrom(merge(store.activate(version, { signal }), reporting$))
    return active === version ? done({ version }) : refused('NotActivated', `Version ${active} is active, and a store never goes back.`)
  } catch (error) {
    if (!(error instanceof ActivationError)) throw error
    const stage = error.reason._tag
    return stage === 'Aborted' || stage === 'Stopped' ? unknown(error.message) : refused('NotActivated', error.message, { stage })
  }
}

const dispatch = async (
  store: AnyStore,
  { rootReducer, maxCommandBytes, dispatchFrom, isClosing$ }: StoreInternals,
  { type, payload, user }: RequestOf<'Dispatch'>,
  { signal, log }: Caller,
): Promise<Ending> => {
  // The objects of a long text could fill the heap.
  if (payload !== null && leastLengthOfJson(payload) > maxCommandBytes) return tooLarge(payload, maxCommandBytes)
  try {
    const command = { type, payload: payloadIn(type, payload, rootReducer.reducerOf(type)) }
    // The payload was written for the state that the operator has seen, and an activation may come first.
    const dispatched = dispatchFrom('operator')<unknown, unknown>(command, {
      signal,
      user: user ?? undefined,
      version: store.getVersion() ?? undefined,
    })
    log(`dispatches ${type}`)
    const outcome = await dispatched.outcome()
    const { index } = outcome
    return outcome._tag === 'Reduced'
      ? done(asJson({ index, answer: outcome.answer }))
      : refused(outcome._tag, new DispatchError(outcome).message, asJson({ index, declinedWith: outcome.reason }))
  } catch (error) {
    if (error instanceof InvalidCommand) return refused(error.name, error.message)
    if (!(error instanceof DispatchError)) throw error
    if (error.reason._tag === 'Overloaded' && error.reason.limit === 'maxCommandBytes') return tooLarge(payload ?? '', maxCommandBytes)
    if (error.reason._tag === 'Stopped' && isClosing$.value) return elsewhere('Stopped', error.message)
    return error.mayBeApplied ? unknown(error.message) : refused(error.reason._tag, error.message)
  }
}

const tooLarge = (payload: string, maxBytes: number): Ending => {
  const bytes = Buffer.byteLength(payload)
  const grown = bytes > maxBytes ? '' : ', and more as an entry of the log'
  const message = `The payload has ${bytes} bytes${grown}, and maxCommandBytes is ${maxBytes}: split it, or raise that option. Nothing was proposed.`
  return refused('Overloaded', message, { bytes, maxBytes })
}

/** The characters of JSON without the white space between its values. An escape counts as one. */
const leastLengthOfJson = (json: string): number => {
  let length = 0
  let isInText = false
  for (let i = 0; i < json.length; i++) {
    const character = json[i]!
    if (character === '"') isInText = !isInText
    if (character === '\\') i += json[i + 1] === 'u' ? 5 : 1
    if (isInText || character > ' ') length++
  }
  return length
}

/** The payload as a program would give it. A codec of io-ts may have another form in JSON. Throws `InvalidCommand`. */
const payloadIn = (type: string, json: string | null, reducer: AnyReducer | undefined): unknown => {
  if (json !== null && reducer?.codec.name === 'void') throw new InvalidCommand(type, 'it takes no payload')
  const read = either.tryCatch(() => (json === null ? undefined : fromJson(json)), String)
  if (either.isLeft(read)) throw new InvalidCommand(type, `the payload cannot be read (${read.left})`)
  const decoded = reducer === undefined || reducer.schema !== undefined ? read : reducer.codec.decode(read.right)
  return decoded._tag === 'Right' ? decoded.right : read.right
}

const asJson = (facts: object): Record<string, unknown> => JSON.parse(toJson(facts)) as Record<string, unknown>

/** The most types of commands that a refusal lists. */
const maxNamed = 50

/**
 * Refuses what a caller has typed, unless it `fits` a type of command. The caller may not have the code at hand. If
 * this replica lacks slices of the state, as during a deployment, another replica may know the type.
 */
const unknownType = (store: StoreInternals, typed: string, fits: (type: string) => boolean): Ending | null => {
  const types = [...store.rootReducer.slices].flatMap(([slice, { reducers }]) => Object.keys(reducers).map((name) => `${slice}/${name}`))
  if (types.some(fits)) return null
  const named = types.slice(0, maxNamed).join(', ') + (types.length > maxNamed ? ', …' : '')
  const offer = `It has ${named || 'none'}.`
  const missing = missingSlicesOf(store).join(', ')
  return missing === ''
    ? refused('InvalidCommand', `${typed}: no slice of this store has such a reducer. ${offer}`)
    : elsewhere('InvalidCommand', `${typed}: this replica has no such reducer, and lacks slices of the state (${missing}). ${offer}`)
}
