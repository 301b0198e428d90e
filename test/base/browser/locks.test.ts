import { beforeEach, describe, expect, it } from '@jest/globals'
import { firstValueFrom, lastValueFrom, toArray } from 'rxjs'
import { heldLocks$, type Lock, locked, released } from '../../../streams/base/browser/locks.js'
import { lockAsBrowsersDo } from './locks.js'

let locks: ReturnType<typeof lockAsBrowsersDo>
beforeEach(() => {
  locks = lockAsBrowsersDo()
})

/** Holds a lock, and returns a function that gives it back. */
const hold = (name: string): Promise<() => void> =>
  new Promise((resolve) => {
    const holding = locked(name).subscribe(() => resolve(() => holding.unsubscribe()))
  })
const answersTo = (name: string): Promise<ReadonlyArray<Lock>> => lastValueFrom(locked(name).pipe(toArray()))

describe('a lock', () => {
  it('is held until it is given back, and is taken for all others meanwhile', async () => {
    const giveBack = await hold('shop')
    expect(await answersTo('shop')).toEqual(['taken'])
    giveBack()
    expect(await firstValueFrom(locked('shop'))).toBe('held')
  })

  it('that this page gives back is free for it at once, and `released` says when for others', async () => {
    const giveBack = await hold('shop')
    expect(await firstValueFrom(heldLocks$)).toEqual(['shop'])
    giveBack()
    await lastValueFrom(released('shop'), { defaultValue: null })
    expect(await firstValueFrom(heldLocks$)).toEqual([])
  })

  it('has a name of its own beside the locks of other software', async () => {
    locks.take('shop')
    const giveBack = await hold('shop')
    expect(await firstValueFrom(heldLocks$)).toEqual(['shop'])
    giveBack()
  })

  it('is missing in a page that has none, and no other page holds one', async () => {
    Object.defineProperty(globalThis, 'navigator', { value: {}, configurable: true })
    expect(await answersTo('shop')).toEqual(['missing'])
    expect(await lastValueFrom(heldLocks$)).toEqual([])
    Object.defineProperty(globalThis, 'navigator', { value: undefined, configurable: true })
    expect(await answersTo('shop')).toEqual(['missing'])
  })

  it('that the browser refuses is an error', async () => {
    const refused = new Error('The document is not fully active.')
    const request = () => Promise.reject(refused)
    Object.defineProperty(globalThis, 'navigator', { value: { locks: { request, query: () => Promise.resolve({}) } }, configurable: true })
    await expect(answersTo('shop')).rejects.toBe(refused)
    expect(await firstValueFrom(heldLocks$)).toEqual([])
  })
})
