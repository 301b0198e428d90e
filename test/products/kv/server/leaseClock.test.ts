import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, NEVER, of, type SchedulerLike } from 'rxjs'
import { either } from 'fp-ts'
import { apply } from '../../../../src/products/kv/apply.js'
import { anonymous, type KvCommand } from '../../../../src/products/kv/command.js'
import { leaseId } from '../../../../src/products/kv/ids.js'
import { decodeRequest, encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import type { Role } from '../../../../src/raft/state/role.js'
import { leaseClock, type LeaseClockOptions } from '../../../../streams/products/kv/server/leaseClock.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { eventLoop } from '../../../server/eventLoop.js'

const [a, b] = [leaseId('000000000000000a'), leaseId('000000000000000b')]
const graceMs = 100

/** A store with a clock for its leases, and what the clock proposed, each with its time. */
const clockOn = (scheduler: SchedulerLike, log: { isSlow: boolean } = { isSlow: false }) => {
  const store$ = new BehaviorSubject(emptyStore())
  const role$ = new BehaviorSubject<Role['_tag']>('Follower')
  const proposed: string[] = []
  const execute = (command: KvCommand) => {
    const bytes = encodeRequest({ caller: anonymous, command })
    const { store, result } = apply(store$.value, store$.value.appliedIndex + 1, bytes)
    store$.next(store)
    return result
  }
  const propose = (bytes: Uint8Array) => {
    const decoded = decodeRequest(bytes)
    if (either.isLeft(decoded)) throw new TypeError(decoded.left.reason)
    const { command } = decoded.right
    proposed.push(`${scheduler.now()} ${command._tag}`)
    return { progress$: log.isSlow ? NEVER : of({ _tag: 'Applied', result: execute(command) }) }
  }
  const options = { scheduler, store$, role$, store: () => store$.value, propose, graceMs } as unknown as LeaseClockOptions
  const clock = leaseClock(options)
  clock.run$.subscribe()
  const renewed = (id: typeof a): ReadonlyArray<boolean> => {
    const answers: boolean[] = []
    clock.renew(id).subscribe((answer) => answers.push(answer))
    return answers
  }
  return { role$, proposed, execute, clock, renewed }
}

const aClock = () => {
  const scheduler = new VirtualScheduler()
  const log = { isSlow: false }
  return { scheduler, log, ...clockOn(scheduler, log) }
}

describe('the clock of the leases', () => {
  it('ends a lease one time to live after it was granted, or renewed', () => {
    const { role$, execute, proposed, scheduler, renewed, clock } = aClock()
    role$.next('Leader')
    execute({ _tag: 'GrantLease', id: a, ttlMs: 1_000 })
    execute({ _tag: 'GrantLease', id: b, ttlMs: 1_000 })
    scheduler.runUntil(600)
    expect([clock.leftMs(a), renewed(a), clock.leftMs(a), clock.leftMs(b)]).toEqual([400, [true], 1_000, 400])
    scheduler.runUntil(5_000)
    expect(proposed).toEqual(['1000 RevokeLease', '1600 RevokeLease'])
    expect([clock.leftMs(a), renewed(a)]).toEqual([null, [false]])
  })

  it('does not run on a server that does not lead, and a new leader gives all of the time again, and more', () => {
    const { role$, execute, proposed, scheduler, renewed, clock } = aClock()
    execute({ _tag: 'GrantLease', id: a, ttlMs: 1_000 })
    scheduler.runUntil(5_000)
    expect([clock.leftMs(a), renewed(a), proposed]).toEqual([null, [false], []])
    role$.next('Leader')
    role$.next('Follower')
    scheduler.runUntil(10_000)
    role$.next('Leader')
    scheduler.runUntil(20_000)
    expect(proposed).toEqual(['11100 RevokeLease'])
  })

  it('notes what a long lease has left, for the next leader; a renewal ends the note before it is answered', () => {
    const { role$, execute, proposed, scheduler, renewed, clock } = aClock()
    role$.next('Leader')
    execute({ _tag: 'GrantLease', id: a, ttlMs: 1_000_000 })
    execute({ _tag: 'GrantLease', id: b, ttlMs: 300_000 })
    scheduler.runUntil(299_000)
    renewed(b)
    scheduler.runUntil(400_000)
    expect(proposed).toEqual(['300000 NoteLeases'])
    role$.next('Follower')
    role$.next('Leader')
    expect([clock.leftMs(a), clock.leftMs(b)]).toEqual([700_000 + graceMs, 300_000 + graceMs])
    expect(renewed(a)).toEqual([true])
    expect(proposed).toEqual(['300000 NoteLeases', '400000 NoteLeases'])
    role$.next('Follower')
    role$.next('Leader')
    expect(clock.leftMs(a)).toBe(1_000_000 + graceMs)
  })
  it('gives more time if this process stood still, because no client could renew', () => {
    const { clock, now, pass, turn } = eventLoop()
    const { role$, execute, proposed, renewed } = clockOn(clock)
    role$.next('Leader')
    execute({ _tag: 'GrantLease', id: a, ttlMs: 1_000 })
    execute({ _tag: 'GrantLease', id: b, ttlMs: 1_000 })
    turn()
    pass(5_000)
    turn()
    expect([proposed, renewed(a)]).toEqual([[], [true]])
    pass(graceMs)
    turn()
    expect([now(), proposed]).toEqual([5_100, ['5100 RevokeLease']])
  })
  it('ends at most a thousand leases at a time; the others wait, and can be renewed meanwhile', () => {
    const { role$, execute, proposed, scheduler, clock, log } = aClock()
    const ids = Array.from({ length: 1_500 }, (_, i) => leaseId((i + 1).toString(16).padStart(16, '0')))
    for (const id of ids) execute({ _tag: 'GrantLease', id, ttlMs: 1_000 })
    role$.next('Leader')
    log.isSlow = true
    scheduler.runUntil(1_000 + graceMs)
    expect([proposed.length, clock.leftMs(ids[0]!), clock.leftMs(ids[1_499]!)]).toEqual([1_000, null, 100])
    log.isSlow = false
    scheduler.runUntil(10_000)
    expect(ids.map((id) => clock.leftMs(id))).toEqual(ids.map(() => null))
    expect(proposed).toHaveLength(2_500)
  })
})
