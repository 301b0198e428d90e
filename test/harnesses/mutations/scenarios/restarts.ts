import { lastValueFrom, toArray } from 'rxjs'
import { memorySink } from '../../../../streams/products/store/archive/memorySink.js'
import { openArchive } from '../../../../streams/products/store/archive/openArchive.js'
import { Machine, notes, restartFile } from '../../../products/store/restart/virtualReplica.js'
import type { Scenario } from './scenario.js'

const scenarioOf = (name: string, findProblem: (machine: Machine) => Promise<string | null>): Scenario => ({
  name,
  checks: [name],
  run: async () => {
    const why = await findProblem(new Machine())
    return why === null ? [] : [{ check: name, why }]
  },
})

/** Two deployments fall into an outage of the bucket. */
export const restartInOutage = scenarioOf('restart in an outage', async (machine) => {
  const bucket = memorySink()
  const refuse = () => Promise.reject(new Error('down'))
  const sink = { ...bucket }
  const options = { archive: { sink, everyMs: 1_000 } }
  const first = await machine.open(options)
  await first.write()
  await machine.run(5_000)
  Object.assign(sink, { put: refuse, list: refuse })
  await first.write()
  await first.close()
  const second = await machine.open(options)
  await second.read()
  if (second.replayed.length > 0) return 'The start has not used a restart snapshot.'
  await second.write()
  await second.close()
  await machine.open(options)
  Object.assign(sink, bucket)
  await machine.run(10_000)
  const gap = machine.warnings.find((warning) => warning.includes('gap'))
  if (gap !== undefined) return gap
  const archive = await machine.settle(openArchive(bucket, { scheduler: machine.scheduler }))
  const changes = await machine.settle(lastValueFrom(archive.changes().pipe(toArray())))
  const { length } = changes.filter(({ _tag }) => _tag === 'Command')
  return length === 30 ? null : `The archive has ${length} of 30 commands.`
})

export const erasureAfterRestart = scenarioOf('erasure after a restart', async (machine) => {
  const first = await machine.open()
  await first.write(1, 'secret'.repeat(3_000))
  await first.close()
  const copies = () => machine.directory.list().filter((name) => machine.bytesOf(name).includes('secret'))
  if (!copies().includes(restartFile)) return 'No restart snapshot has the row.'
  const { store } = await machine.open({ forgetAfterMs: 2_000 })
  await machine.settle(store.dispatch(notes.erased('n0')).result())
  await machine.run(5_000)
  return copies().length === 0 ? null : `The erased row is still in ${copies().join(', ')}.`
})
