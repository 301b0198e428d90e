import { it } from '@jest/globals'
import { map } from 'rxjs'
import { logIndex, term } from '../src/raft/ids.js'
import { MachineInput } from '../streams/sinks/machineInput.js'
import { marblesWith } from './marblesWith.js'

const marbles = marblesWith(it)

marbles('commands wait until the state machine subscribes', ({ hot, scheduler, expectObservable }) => {
  const committed = '    -1-2-------3-'
  const subscription = ' -----^-------'
  const input = '        -----(12)--3-'
  const input$: MachineInput<string> = new MachineInput(() => scheduler.schedule(() => input$.flush(99)))
  hot(committed).subscribe((command) => input$.next({ index: logIndex(Number(command)), term: term(1), command }))
  expectObservable(input$.pipe(map(({ command }) => command)), subscription).toBe(input)
})
