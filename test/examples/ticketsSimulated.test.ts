import { describe, expect, it } from '@jest/globals'
import { view } from '../../examples/tickets/access.js'
import { box } from '../../examples/tickets/box.js'
import { holdFreeSeat, isIndeterminate, simulation } from '../../examples/tickets/simulation.js'
import { type SliceDraft, slice } from '../../streams/store.js'
import { simulateStore } from '../../streams/testing.js'
import { definition } from '../../src/products/store/reduce/definition.js'

type App = ReturnType<typeof simulation>

const minutes = 120_000

it(
  'examples/tickets keeps its rules under faults',
  async () => {
    expect((await simulateStore(1, simulation)).commands).toBeGreaterThan(10)
  },
  minutes,
)

describe('its simulation finds a planted bug by random seeds', () => {
  /** The page has seen that the seat is free, so the reducer takes it for free. */
  const trustingThePage = (): App => {
    const { initial, reducers } = box[definition]
    const held = reducers['held']!
    const recipe: typeof held.recipe = (
      draft: SliceDraft<typeof initial>,
      payload: { id: string; show: string; seat: number },
      context,
    ) => {
      draft.seats.get(`${payload.show}.${payload.seat}`)!.isFree ||= !draft.bookings.has(payload.id)
      return held.recipe(draft, payload, context) as unknown
    }
    return {
      ...simulation(),
      slices: { box: slice({ name: 'box', initial, reducers: { ...reducers, held: { ...held, recipe } } }) as never },
    }
  }

  const repeatingAnew = (): App =>
    simulation(async (customer, newId) => {
      await holdFreeSeat(customer, newId()).catch((error: unknown) => isIndeterminate(error) && holdFreeSeat(customer, newId()))
    })

  /** A user without a booking gets no filter. */
  const showingOthers = (): App => {
    const right = simulation()
    return {
      ...right,
      serve: { ...right.serve, view: (state, user) => (state.box.bookings.by('owner', user.id).size > 0 ? view(state, user) : state) },
    }
  }

  it.each([
    ['a seat that is checked outside the reducer', trustingThePage, /Seat \d+ is booked twice/],
    ['a command that is repeated after Indeterminate', repeatingAnew, /has booked two seats[^]*gets Indeterminate/],
    ["a view that shows another user's row", showingOthers, /sees a booking of/],
  ])(
    '%s',
    async (_, app, told) => {
      const search = async (): Promise<void> => {
        for (let seed = 1; seed <= 30; seed++) await simulateStore(seed, app, { maxShrinkRuns: 3 })
      }
      await expect(search()).rejects.toThrow(told)
    },
    minutes,
  )
})
