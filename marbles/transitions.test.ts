import { describe, expect, it } from '@jest/globals'
import { lastValueFrom, of, Subject, toArray } from 'rxjs'
import { transitions } from '../streams/base/rx/transitions.js'

const add = (sum: number, n: number) => [sum + n, [`store ${sum + n}`, `send ${sum + n}`]] as const

describe('transitions', () => {
  it('begins at the initial state for each subscriber', async () => {
    const all$ = of(1, 2).pipe(transitions(add, 0), toArray())
    expect(await lastValueFrom(all$)).toEqual([add(0, 1), add(1, 2)])
    expect(await lastValueFrom(all$)).toEqual([add(0, 1), add(1, 2)])
  })

  it('lets all effects be performed before the event and the end that one of them causes', () => {
    const event$ = new Subject<number>()
    const performed: string[] = []
    const perform = (effect: string) => {
      performed.push(effect)
      if (effect !== 'store 1') return
      event$.next(10)
      event$.complete()
    }
    event$.pipe(transitions(add, 0)).subscribe({ next: ([, effects]) => effects.forEach(perform), complete: () => perform('end') })
    event$.next(1)
    expect(performed).toEqual(['store 1', 'send 1', 'store 11', 'send 11', 'end'])
  })

  it('says when no event waits, and then takes the next one at once', () => {
    const event$ = new Subject<number>()
    const seen: Array<number | string> = []
    const onIdle = () => {
      if (seen.push('idle') > 3) return
      event$.next(100)
      seen.push('taken')
    }
    event$.pipe(transitions(add, 0, onIdle)).subscribe(([sum]) => seen.push(sum) === 1 && event$.next(10))
    event$.next(1)
    expect(seen).toEqual([1, 11, 'idle', 111, 'idle', 'taken'])
  })

  it('fails if the step throws', async () => {
    const broken = (): never => {
      throw new Error('broken')
    }
    await expect(lastValueFrom(of(1).pipe(transitions(broken, 0)))).rejects.toThrow('broken')
  })
})
