import { describe, expect, it } from '@jest/globals'
import { z } from 'zod'
import { answer, decline, type Migration, slice, table, tableFrom } from '../../../../streams/store.js'
import { pureStore } from '../../../../streams/testing.js'

const seats = slice({
  name: 'seats',
  initial: table<{ owner: string }>().index('owner'),
  reducers: (reducer) => ({
    taken: reducer(z.string().trim(), (rows, seat, { user }) => {
      if (user === null) throw new Error('no user')
      if (rows.has(seat)) return decline('taken')
      rows.set(seat, { owner: user })
      return answer(rows.by('owner', user).size)
    }),
    asked: reducer((_rows, _payload, context) => answer({ ...context }), { since: 2 }),
  }),
})
const cents = slice({ name: 'cents', initial: 7, reducers: {} })
const migrations: Record<number, Migration> = {
  2: (state) => ({ ...state, seats: tableFrom(state['seats'] as Record<string, object>) }),
  3: (state) => ('cents' in state ? { ...state, cents: Number(state['cents']) * 100 } : state),
}
const { initial, reduce, migrate } = pureStore({ slices: { seats, cents }, version: 3, migrations })

describe('pureStore', () => {
  it('reduces, declines and throws as a server does, and leaves the state before as it was', () => {
    const taken = reduce(initial, seats.taken(' a '), { user: 'ann' })
    expect(taken).toMatchObject({ _tag: 'Reduced', answer: 1, patches: [{ path: ['seats', 'a'] }] })
    expect([initial.seats.size, taken.state.seats.get('a')]).toEqual([0, { owner: 'ann' }])
    expect(reduce(taken.state, seats.taken('a'), { user: 'ben' })).toEqual({ _tag: 'Declined', reason: 'taken', state: taken.state })
    expect(reduce(initial, seats.taken('a'))).toEqual({ _tag: 'Threw', message: 'no user', state: initial })
  })

  it('gives the reducer its context', () => {
    expect(reduce(initial, seats.asked())).toMatchObject({ answer: { version: 3, user: null } })
    expect(reduce(initial, seats.asked(), { version: 2 })).toMatchObject({ answer: { version: 2 } })
  })

  it('migrates over several versions, builds indexes, and adds new slices', () => {
    const state = migrate({ seats: { a: { owner: 'ann' } }, cents: 5 }, 1)
    expect([state.cents, state.seats.by('owner', 'ann').size]).toEqual([500, 1])
    expect(migrate({ cents: 1 }, 2).cents).toBe(100)
    expect(migrate({ cents: 1 }, 2).seats.size).toBe(0)
  })

  it('refuses a migration that forgets a slice with a table', () => {
    const forgetful = pureStore({ slices: { seats, cents }, version: 2, migrations: { 2: () => ({ cents: 1 }) } })
    expect(() => forgetful.migrate(initial, 1)).toThrow('leaves out the slice seats')
  })

  it('refuses what a server refuses', () => {
    expect(() => reduce(initial, seats.taken(1 as never))).toThrow('seats/taken')
    expect(() => reduce(initial, seats.asked(), { version: 1 })).toThrow('came with version 2')
    expect(() => reduce(initial, seats.asked(), { usr: 'ann' } as never)).toThrow('did you mean user?')
    expect(() => migrate({ cents: 'five' }, 2)).toThrow('state.cents is NaN')
    expect(() => migrate({}, 4)).toThrow('from')
  })
})
