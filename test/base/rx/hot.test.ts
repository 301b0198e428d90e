import { describe, expect, it } from '@jest/globals'
import { config, Observable, Subject, take } from 'rxjs'
import { changesOf, endedBy, Hot, HotByTag, Latest } from '../../../streams/base/rx/hotInternals.js'

describe('a hot stream', () => {
  it('gives each value to the present subscribers, in the order of their subscriptions', () => {
    const value$ = new Hot<number>()
    const seen: string[] = []
    value$.next(0)
    value$.subscribe((value) => seen.push(`a${value}`))
    value$.next(1)
    value$.subscribe((value) => seen.push(`b${value}`))
    value$.next(2)
    expect(seen).toEqual(['a1', 'a2', 'b2'])
  })

  it('a subscriber that comes or goes during an emission changes nothing for the others', () => {
    const value$ = new Hot<number>()
    const seen: string[] = []
    const join = (name: string) => value$.subscribe((value) => seen.push(`${name}${value}`))
    let meanwhile = () => {
      join('late')
      b.unsubscribe()
    }
    value$.subscribe((value) => {
      seen.push(`a${value}`)
      meanwhile()
      meanwhile = () => undefined
    })
    const b = join('b')
    join('c')
    value$.next(1)
    value$.next(2)
    expect(seen).toEqual(['a1', 'c1', 'a2', 'c2', 'late2'])
  })

  it('if a function throws, the others still get the value, and RxJS reports the error', async () => {
    const reported = new Promise((resolve) => {
      config.onUnhandledError = resolve
    })
    const value$ = new Hot<number>()
    const seen: number[] = []
    value$.subscribe(() => {
      throw new Error('of the first')
    })
    value$.subscribe((value) => seen.push(value))
    value$.next(1)
    expect(seen).toEqual([1])
    await expect(reported).resolves.toThrow('of the first')
    config.onUnhandledError = null
  })

  it('a function is released when its subscription ends, and at the end of the stream', () => {
    const value$ = new Hot<number>()
    const watching = value$.subscribe(() => undefined)
    watching.unsubscribe()
    expect([value$.observed, watching.closed]).toEqual([false, true])
    const untilTheEnd = value$.subscribe(() => undefined)
    value$.complete()
    expect([value$.observed, untilTheEnd.closed]).toEqual([false, true])
  })

  it('knows if it has subscribers', () => {
    const value$ = new Hot<number>()
    const observed = [value$.observed]
    value$.pipe(take(1)).subscribe()
    observed.push(value$.observed)
    value$.next(1)
    observed.push(value$.observed)
    expect(observed).toEqual([false, true, false])
  })

  it('ends for all, and for later subscribers at once', () => {
    const value$ = new Hot<number>()
    const seen: string[] = []
    value$.subscribe({ complete: () => seen.push('a') })
    value$.complete()
    value$.next(1)
    value$.subscribe({ next: () => seen.push('a value'), complete: () => seen.push('b') })
    expect(seen).toEqual(['a', 'b'])
  })
})

describe('a hot stream that sorts by tag', () => {
  it('gives each value to those that named its tag, and to those that named none, in the order of their subscriptions', () => {
    const value$ = new HotByTag()
    const seen: string[] = []
    const join = (name: string, stream$: Observable<{ readonly _tag: string }>) => stream$.subscribe(({ _tag }) => seen.push(name + _tag))
    const first = join('ab:', value$.ofTag(['a', 'b']))
    join('all:', value$)
    for (const _tag of ['a', 'b', 'c']) value$.next({ _tag })
    expect(seen.splice(0)).toEqual(['ab:a', 'all:a', 'ab:b', 'all:b', 'all:c'])
    join('c:', value$.ofTag(['c']))
    first.unsubscribe()
    for (const _tag of ['a', 'b', 'c']) value$.next({ _tag })
    expect(seen).toEqual(['all:a', 'all:b', 'all:c', 'c:c'])
  })
})

describe('the latest of a stream', () => {
  it('is given to new subscribers, if there is one', () => {
    const value$ = new Latest<number>()
    const seen: string[] = []
    value$.subscribe((value) => seen.push(`a${value}`))
    value$.next(1)
    value$.subscribe((value) => seen.push(`b${value}`))
    value$.next(2)
    expect(seen).toEqual(['a1', 'b1', 'a2', 'b2'])
  })

  it('and if that causes the next one, they get it too', () => {
    const value$ = new Latest<number>()
    value$.next(1)
    const seen: number[] = []
    value$.subscribe((value) => {
      seen.push(value)
      if (value < 3) value$.next(value + 1)
    })
    expect(seen).toEqual([1, 2, 3])
  })

  it('only once to one that leaves with the first', () => {
    const value$ = new Latest<number>()
    value$.next(1)
    const seen: number[] = []
    value$.pipe(take(1)).subscribe((value) => seen.push(value))
    value$.next(2)
    expect(seen).toEqual([1])
    expect(value$.observed).toBe(false)
  })

  it('can be read after the end, but is no longer emitted', () => {
    const value$ = new Latest<number>()
    value$.next(1)
    value$.complete()
    const seen: string[] = []
    value$.subscribe({ next: () => seen.push('a value'), complete: () => seen.push('the end') })
    expect(seen).toEqual(['the end'])
    expect(value$.value).toBe(1)
  })
})

describe('endedBy', () => {
  it('ends a stream, and releases both', () => {
    const value$ = new Subject<number>()
    const end$ = new Subject<void>()
    const seen: unknown[] = []
    value$.pipe(endedBy(end$)).subscribe({ next: (value) => seen.push(value), complete: () => seen.push('ended') })
    value$.next(1)
    end$.next()
    value$.next(2)
    expect([seen, value$.observed, end$.observed]).toEqual([[1, 'ended'], false, false])
  })

  it('also while that is being subscribed to', () => {
    const end$ = new Subject<void>()
    const seen: number[] = []
    const counting$ = new Observable<number>((subscriber) => {
      for (let i = 0; i < 5 && !subscriber.closed; i++) subscriber.next(i)
    })
    counting$.pipe(endedBy(end$)).subscribe((value) => {
      seen.push(value)
      if (value === 2) end$.next()
    })
    expect(seen).toEqual([0, 1, 2])
  })
})

describe('changesOf', () => {
  it('gives a part of each value when it changes, also an undefined first one', () => {
    const server$ = new Subject<{ readonly leader?: string }>()
    const seen: unknown[] = []
    server$.pipe(changesOf(({ leader }) => leader)).subscribe({ next: (value) => seen.push(value), complete: () => seen.push('ended') })
    for (const leader of [undefined, undefined, 'a', 'a', 'b', undefined]) server$.next(leader === undefined ? {} : { leader })
    server$.complete()
    expect(seen).toEqual([undefined, 'a', 'b', undefined, 'ended'])
  })
})
