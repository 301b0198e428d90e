import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { concat, defer, EMPTY, ignoreElements, Observable, of, Subject, takeUntil, throwError, timer } from 'rxjs'
import type { Persist, Send } from '../src/raft/effect.js'
import { groupCommit } from '../streams/storage/groupCommit.js'
import { VirtualScheduler } from '../streams/base/time/heapScheduler.js'
import { inVirtualTime } from '../streams/testing/marbles.js'
import { persist, send } from './effects.js'

const maxWaitingSends = 9

describe('groupCommit', () => {
  const failure = new Error('no such file')
  it.each([
    { what: 'fails', write: () => throwError(() => failure) },
    {
      what: 'throws',
      write: () => {
        throw failure
      },
    },
  ])('ends with the error of a storage that $what', ({ write }) => {
    inVirtualTime(({ hot, expectObservable }) => {
      expectObservable(hot('--p--', { p: persist(1) }).pipe(groupCommit({ write, maxWaitingSends }))).toBe('--#', {}, failure)
    })
  })

  it('abandons a write also within the call that begins it', () => {
    const halt$ = new Subject<void>()
    let abandoned = false
    const write = () =>
      new Observable<never>(() => {
        halt$.next()
        return () => {
          abandoned = true
        }
      })
    of(persist(1)).pipe(groupCommit({ write, maxWaitingSends }), takeUntil(halt$)).subscribe()
    expect(abandoned).toBe(true)
  })

  it('a disk that answers at once gets each write once, however many follow from the answers', () => {
    const effect$ = new Subject<Persist>()
    let written = 0
    const write = (batch: ReadonlyArray<Persist>) => {
      written += batch.length
      return EMPTY
    }
    effect$.pipe(groupCommit({ write, maxWaitingSends })).subscribe((answer) => {
      if (answer._tag === 'Persisted' && answer.seq < 100_000) effect$.next(persist(answer.seq + 1))
    })
    effect$.next(persist(1))
    expect(written).toBe(100_000)
  })

  it('a slow disk slows, and never reorders', async () => {
    const script = fc.array(fc.record({ waitMs: fc.nat(3), writes: fc.boolean(), sends: fc.nat(2) }), { maxLength: 40, size: 'max' })
    const disk = fc.array(fc.nat(6), { minLength: 1, maxLength: 10 })
    await fc.assert(
      fc.property(script, disk, (moments, durations) => {
        const scheduler = new VirtualScheduler()
        const effect$ = new Subject<Persist | Send>()
        /** For each message, by its number: the write that it waits for. */
        const waitsFor: number[] = []
        const written: number[] = []
        const released: number[] = []
        const breaches: string[] = []
        let inFlight = 0
        let writes = 0
        const write = (batch: ReadonlyArray<Persist>) =>
          defer(() => {
            if (++inFlight > 1) breaches.push('two writes at a time')
            return concat(
              timer(durations[writes++ % durations.length]!, scheduler).pipe(ignoreElements()),
              defer(() => {
                inFlight--
                written.push(...batch.map(({ seq }) => seq))
                return EMPTY
              }),
            )
          })
        effect$.pipe(groupCommit({ write, maxWaitingSends: 1_000 })).subscribe((answer) => {
          if (answer._tag === 'Persisted') {
            if (answer.seq !== written.length) breaches.push(`${answer.seq} is acknowledged, ${written.length} are done`)
          } else if (answer._tag === 'Send' && answer.message._tag === 'RequestVoteReply') {
            const { re } = answer.message
            if (waitsFor[re]! > written.length) breaches.push(`${re} left before write ${waitsFor[re]!}`)
            released.push(re)
          }
        })
        let seq = 0
        for (const { waitMs, writes, sends } of moments) {
          scheduler.runUntil(scheduler.now() + waitMs)
          if (writes) effect$.next(persist(++seq))
          for (let i = 0; i < sends; i++) effect$.next(send(waitsFor.push(seq) - 1, seq))
        }
        scheduler.runUntil(scheduler.now() + 1_000)
        expect(breaches).toEqual([])
        expect(written).toEqual(Array.from({ length: seq }, (_, i) => i + 1))
        expect(released).toEqual(waitsFor.map((_, i) => i))
      }),
      { numRuns: 200 },
    )
  })
})
