import { describe, expect, it } from '@jest/globals'
import { filter, from, map, NEVER, timer } from 'rxjs'
import { present } from '../../streams/base/rx/present.js'
import { withSlowMachines } from './hungMachines.js'

const hangsAt =
  (...ids: string[]) =>
  (id: string, command: string) =>
    ids.includes(id) && command === 'hang' ? Infinity : 0

describe('a state machine that has stopped answering', () => {
  it.each([
    { hung: ['n1'], led: ['n1', expect.stringMatching(/n2|n3/)] },
    { hung: ['n1', 'n2'], led: ['n1', 'n3'] },
    { hung: ['n1', 'n3'], led: ['n1', 'n2'] },
    { hung: ['n1', 'n2', 'n3'], led: ['n1'] },
    { hung: ['n2'], led: ['n1'] },
  ])('is reported once at $hung, and only a server that has applied the entry takes over', ({ hung, led }) => {
    const { propose, pass, warnings, leaders, servers } = withSlowMachines(hangsAt(...hung))
    propose('work')
    pass(100)
    propose('hang')
    pass(29_000)
    expect({ warnings, leaders }).toEqual({ warnings: [], leaders: ['n1'] })
    const { commitIndex } = present(servers[0]!.state$)!
    pass(90_000)
    const sentence = `The state machine has not answered for index ${commitIndex} `
    expect(warnings.toSorted()).toEqual(hung.map((id) => expect.stringContaining(`${id}: ${sentence}`)))
    expect(leaders).toEqual(led)
  })

  it('is reported each time, also by a single server', () => {
    const { propose, pass, warnings } = withSlowMachines(() => 50_000, undefined, ['n1'])
    propose('one')
    propose('two')
    pass(200_000)
    expect(warnings).toHaveLength(2)
  })

  it.each([
    ['n2', 'Answer', 'n3'],
    ['n3', 'Answer', 'n2'],
    ['n2', 'TimeoutNow', 'n3'],
    ['n3', 'TimeoutNow', 'n2'],
  ])('finds a successor if %s drops each %s', (deaf, tag, successor) => {
    const { propose, pass, leaders } = withSlowMachines(hangsAt('n1'), ({ id, network }) => ({
      network: (message$, user) =>
        from(network(message$, user)).pipe(filter((event) => id !== deaf || event._tag !== 'Received' || event.message._tag !== tag)),
    }))
    propose('hang')
    pass(60_000)
    expect(leaders).toEqual(['n1', successor])
  })

  it('loses no time with learners, which cannot take over', () => {
    const learners = ['n3', 'n4', 'n5', 'n6', 'n7', 'n8']
    const { propose, pass, leaders, servers } = withSlowMachines(hangsAt('n1'), undefined, ['n1', 'n2', 'n9', ...learners])
    for (const learner of learners) {
      servers[0]!.changeMembership({ demote: [learner] })
      pass(1_000)
    }
    propose('hang')
    pass(31_000)
    expect(leaders).toEqual(['n1', expect.stringMatching(/n2|n9/)])
  })

  it('keeps its lead if it answers while its notice is in flight', () => {
    const { propose, pass, leaders, warnings } = withSlowMachines((id) => (id === 'n1' ? 30_001 : 0))
    propose('slow')
    pass(60_000)
    expect([leaders, warnings.length]).toEqual([['n1'], 1])
  })
})

it('a slow state machine that makes progress keeps its lead, and so does an idle one', () => {
  const { propose, pass, warnings, leaders } = withSlowMachines((id) => (id === 'n1' ? 25_000 : 0))
  for (let i = 0; i < 5; i++) propose('slow')
  pass(200_000)
  expect({ warnings, leaders }).toEqual({ warnings: [], leaders: ['n1'] })
})

it('a `take` that never ends is reported once, and causes no hand-over', () => {
  const { propose, pass, warnings, leaders } = withSlowMachines(hangsAt(), ({ id, scheduler }) => ({
    snapshots: {
      everyEntries: 2,
      take: (index) => (id === 'n1' ? NEVER : timer(50_000, scheduler).pipe(map(() => ({ index, data: Uint8Array.of(1) })))),
    },
  }))
  for (let i = 0; i < 3; i++) propose('work')
  pass(150_000)
  expect({ warnings, leaders }).toEqual({ warnings: [expect.stringContaining('n1: `take` has not given a snapshot')], leaders: ['n1'] })
})
