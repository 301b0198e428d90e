import assert from 'node:assert'
import {
  type OutboxBatch,
  countPending,
  emptyOutbox,
  listUnapplied,
  type OutboxEvent,
  type OutboxState,
  type QueuedCommand,
  type Response,
  stepOutbox,
} from '../../../../../src/products/store/dispatch/outbox.js'
import { type ClientEvent, type ClientState, initialClientState, stepClient } from '../../../../../src/products/store/page/client.js'
import {
  failed,
  initialServerState,
  type ServerEvent,
  type ServerState,
  stepServer,
} from '../../../../../src/products/store/page/server.js'
import { opening, stepStorage, type StorageEvent } from '../../../../../src/products/store/page/storage.js'
import { equal } from './equal.js'

/** Gives a pure step its events in a random order, and fails with an assertion. */
type Property = (random: () => number) => void

const oneOf = <const T>(random: () => number, items: ReadonlyArray<T>): T => items[Math.floor(random() * items.length)]!

type Numbered = QueuedCommand & { readonly n: number }

/** A log with sessions. `arrive` returns the number of commands that it has under the serial of a batch. */
const modelLog = () => {
  const sessions = new Map<number, { readonly first: number; readonly count: number }>()
  const applied: number[] = []
  const arrive = ({ id: { session, first }, commands }: OutboxBatch<Numbered>): number | undefined => {
    if ((sessions.get(session)?.first ?? Infinity) < first) {
      sessions.set(session, { first, count: commands.length })
      applied.push(...commands.map(({ n }) => n))
    }
    return sessions.get(session)?.count
  }
  return { sessions, applied, arrive }
}

const outbox: Property = (random) => {
  const context = { version: 1, appliedIndex: 0, maxPending: 8, maxCommandBytes: 170, lingerMs: oneOf(random, [0, 2]) }
  const { sessions, applied, arrive } = modelLog()
  const commands: Numbered[] = []
  const lostTries: OutboxBatch<Numbered>[] = []
  const endings = new Map<number, string>()
  let state: OutboxState<Numbered> = emptyOutbox
  let lastSession = 0
  const take = (event: OutboxEvent<Numbered>): void => {
    const [next, effects] = stepOutbox(state, event)
    state = next
    for (const effect of effects)
      if ('outcomes' in effect) for (const [{ n }, { _tag }] of effect.outcomes) endings.set(n, endings.get(n) ?? _tag)
    equal(
      listUnapplied(state, () => false, 2),
      listUnapplied(state, () => false, 0).slice(2),
    )
    assert(countPending(state) <= context.maxPending)
  }
  const answer = (result: Response['result']): void =>
    take({ _tag: 'Answered', result, mayBeApplied: lostTries.includes(state.batches[0]!), context })
  const commit = (batch: OutboxBatch<Numbered>): void => {
    const count = arrive(batch)
    answer(
      count === undefined ? { _tag: 'UnknownSession' } : count === 0 ? { _tag: 'Fenced' } : { _tag: 'Reduced', index: 1, problems: [] },
    )
  }
  const goOn = (): void => {
    if (state.phase._tag === 'Gathering' || state.phase._tag === 'Lingering') return take({ _tag: 'Gathered', context })
    if (state.phase._tag === 'Sending') return commit(state.batches[0]!)
    sessions.set(++lastSession, { first: -1, count: 0 })
    answer({ _tag: 'Registered', session: lastSession })
  }
  const dispatch = (): void => {
    commands.push({ n: commands.length, place: commands.length, command: null, bytes: 10, since: 1 })
    take({ _tag: 'Dispatched', command: commands.at(-1)!, context })
  }
  const always = [
    ...[dispatch, dispatch, dispatch, goOn, goOn, goOn],
    () => take({ _tag: 'Withdrawn', commands: [oneOf(random, commands.slice(-5))], outcome: { _tag: 'Aborted' } }),
    () => lostTries.length > 0 && arrive(lostTries.at(-1)!),
    () => (random() < 0.8 ? sessions.clear() : take({ _tag: 'UserChanged' })),
  ]
  const inFlight = (batch: OutboxBatch<Numbered>) => [
    () => {
      lostTries.push(batch)
      take({ _tag: 'Tried', mayBeApplied: true })
    },
    () => take({ _tag: 'Tried', mayBeApplied: lostTries.includes(batch) }),
    () => answer({ _tag: 'Refused', at: batch.commands.length - 1, message: 'no', isFull: batch.commands.length > 2 }),
    () => commit({ ...batch, commands: [] }),
  ]
  dispatch()
  for (let i = 0; i < 150; i++) oneOf(random, [...always, ...(state.phase._tag === 'Sending' ? inFlight(state.batches[0]!) : [])])()
  if (random() < 0.3) take({ _tag: 'Stopped', outcome: { _tag: 'Stopped' } })
  for (let i = 0; i < 30; i++) goOn()
  lostTries.forEach(arrive)
  equal([endings.size, new Set(applied).size], [commands.length, applied.length])
  equal(
    applied.filter((n) => endings.get(n) !== 'Indeterminate'),
    commands.map(({ n }) => n).filter((n) => endings.get(n) === 'Reduced'),
  )
}

const client: Property = (random) => {
  const page = { phase: 'Received', user: null, history: 'a', appliedIndex: 0 }
  const connecting = (from: ClientState): ClientState => stepClient(from, { _tag: 'Connecting', page })[0]
  let state = connecting(initialClientState)
  let written = 0
  for (let i = 0; i < 150; i++) {
    const index = Math.max(0, page.appliedIndex + oneOf(random, [-3, -1, 0, 1, 2]))
    const event = oneOf<ClientEvent>(random, [
      { _tag: 'Welcome', heartbeatMs: 1, maxCommandBytes: 1, user: null, isResumed: random() < 0.5, isRolledBack: false },
      {
        _tag: 'Snapshot',
        hasSession: true,
        history: random() < 0.9 ? page.history : `${i}`,
        appliedIndex: index,
        version: 1,
        place: null,
        reduced: null,
        parts: 1,
        text: '',
      },
      { _tag: 'Changes', changes: [{ place: { index: page.appliedIndex + 1, term: 1 }, batch: { session: 1, serial: 0 }, patches: [] }] },
      { _tag: 'Answer', isUnsure: false, result: { _tag: 'Reduced', index, problems: [] } },
      { _tag: random() < 0.8 ? 'Alive' : 'TimedOut' },
    ])
    const [next, effects] = stepClient(state, event)
    if (event._tag === 'Alive' && ['Connecting', 'Confirming'].includes(state.phase._tag)) equal(effects, [])
    if (event._tag === 'TimedOut') equal(effects[0]?._tag, 'Leave')
    for (const effect of effects) {
      if (effect._tag === 'Snapshot' && effect.history !== page.history) written = 0
      if (effect._tag === 'Snapshot') Object.assign(page, { history: effect.history, appliedIndex: effect.appliedIndex })
      if (effect._tag === 'Changes') page.appliedIndex++
      if (effect._tag === 'Answer' && 'index' in effect.result) written = Math.max(written, effect.result.index)
      assert(page.appliedIndex >= written, `the page shows ${page.appliedIndex}, and has written ${written}`)
    }
    state = next.phase._tag === 'Closed' ? connecting(next) : next
  }
}

const server: Property = (random) => {
  let state: ServerState<{ readonly id: string }> = initialServerState
  let done = ''
  const users = new Set<string>()
  for (let i = 0; i < 150; i++) {
    const event = oneOf<ServerEvent<{ readonly id: string }>>(random, [
      { _tag: 'Hello', format: 1, token: null, session: null, has: null, proof: null, slices: [], logFormat: 6, inherits: false },
      { _tag: 'Granted', user: { id: oneOf(random, ['ann', 'ben']) } },
      { _tag: 'CaughtUp', log: 'Same' },
      { _tag: 'Propose', entry: { _tag: 'Register' }, proof: null, isRetry: false },
      { _tag: 'Answer', result: { _tag: 'Fenced' }, isUnsure: false },
      { _tag: 'Heard' },
      { _tag: 'HeartbeatDue' },
      oneOf(random, [{ _tag: 'Refused' }, failed('bug')]),
    ])
    const [next, effects]: ReturnType<typeof stepServer<{ readonly id: string }>> = stepServer(state, event)
    if (event._tag === 'Refused' || event._tag === 'Failed') equal(next.phase._tag, 'Closed')
    // Most orders would end at once.
    if (next.phase._tag === 'Closed' && state.phase._tag !== 'Closed' && random() < 0.95) continue
    state = next
    for (const effect of effects) {
      if ('user' in effect) users.add(effect.user.id)
      done += `${effect._tag === 'Send' ? effect.message._tag : effect._tag} `
    }
  }
  assert(users.size <= 1, 'one connection has two users')
  assert.doesNotMatch(done.split('Admit')[0]!, /Alive|Renew/)
  assert.doesNotMatch(done, /(Close|Terminate) (?!Terminate|$)/)
  assert.match(
    done.replace(/(Ping|Alive|Renew|Close|Terminate) /g, ''),
    /^(Authenticate (CatchUp (Admit (Propose Answer )*(Propose )?)?)?)?$/,
  )
}

const storage: Property = (random) => {
  let state = opening
  let [requested, saving, saved, flushed, running] = [0, 0, 0, 0, 1]
  const take = (event: StorageEvent): void => {
    const isEnd = event._tag === 'Done' || event._tag === 'Failed'
    if (isEnd && running === 0) return
    if (isEnd) [running, saved, saving] = [0, event._tag === 'Done' ? Math.max(saved, saving) : saved, 0]
    const [next, effects] = stepStorage(state, event)
    state = next
    const works = state._tag === 'Idle' || state._tag === 'Busy'
    for (const effect of effects) {
      if (effect._tag === 'Run' && effect.task === 'Save') saving = requested
      if (effect._tag !== 'Flushed') assert(++running === 1, 'two tasks run')
      else assert((flushed = effect.upTo) <= saved || !works, 'a flush is answered before its save')
    }
    if (state._tag !== 'Busy') equal(flushed, requested)
  }
  for (let i = 0; i < 100; i++)
    take(
      random() < 0.3
        ? { _tag: 'FlushRequested', flush: ++requested }
        : { _tag: oneOf(random, ['Done', 'Done', 'Done', 'AdoptionDue', 'Failed']) },
    )
  if (random() < 0.3) take({ _tag: 'Closed' })
  for (let i = 0; i < 3; i++) take({ _tag: 'Done' })
  equal([flushed, state._tag === 'Closed' || saved === requested], [requested, true])
}

export const properties: Readonly<Record<string, Property>> = {
  'each command of an outbox ends, is applied once and in order, and its ending is true': outbox,
  'a page has its acknowledged writes, and no heartbeat prolongs a wait': client,
  'a server serves one user, after its token and its catch-up, one proposal at a time': server,
  'a tab runs one task at a time, answers each flush, and saves all when the database works': storage,
}
