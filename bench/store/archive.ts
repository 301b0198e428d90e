import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { z } from 'zod'
import { type ArchiveObject, isBase, parseListing } from '../../src/products/store/archive/names.js'
import { directorySink } from '../../streams/node.js'
import { defaultHashCheckMs } from '../../streams/products/service/hashCheck/checking.js'
import { inDirectory } from '../processes.js'
import { table, tell } from '../report.js'
import type { Figures } from './large.js'
import { type Replicas, startReplicas } from './replicas.js'
import { orderIn, ratio, ratiosOf, type RoundsOptions } from './rounds.js'
import { type Service, type Turn, withServices } from './service.js'
import { workloads } from './workloads.js'
import { electionsBetween } from '../elections.js'

/* What an archive costs: beside a store without one, when a moment becomes a backup, and while the store is idle. */

/** The last upload of a turn ends within this time. */
const settleMs = 11_000

export const archiveCosts = (options: RoundsOptions): Promise<Figures> =>
  inDirectory((folder) => {
    const place = join(folder, 'archive')
    const list = async (): Promise<ReadonlyArray<ArchiveObject>> => parseListing(await directorySink(place).list('', ''))
    return withServices(
      { plain: startReplicas(), archived: startReplicas(undefined, [place]) },
      options.rows,
      async ([plain, archived]) => {
        const load = await compareLoad(plain!, archived!, options)
        const objects = await list()
        // A hash check follows the last change, and is archived too.
        const checked = pause(defaultHashCheckMs)
        const replicaBytes = Math.max(...(await plain!.usages()).map(({ maxRssBytes }) => maxRssBytes))
        const restartSeconds = await plain!.restart(0)
        const moment = findSlowestMoment(objects)
        const backup = await makeBackup(place, moment.index, join(folder, 'moment.backup'))
        await checked
        const settled = await list()
        await pause(settleMs)
        const figures = {
          ...load,
          bases: objects.filter(isBase).length,
          'commands to replay': moment.commands,
          'backup s': backup.seconds,
          'backup / restart': ratio(backup.seconds, restartSeconds),
          'its memory / replica': ratio(backup.maxRssBytes, replicaBytes),
          'objects while idle': (await list()).length - settled.length,
        }
        table(`archive: ${options.rows.toLocaleString('en')} rows, and 64 clients that change one`, figures, '')
        return figures
      },
    )
  })

const compareLoad = async (plain: Service, archived: Service<Replicas>, { rows, rounds, seconds }: RoundsOptions): Promise<Figures> => {
  const request = workloads.row(rows)
  const readTerm = async (): Promise<number> => Math.max(...(await archived.usages()).map(({ term }) => term))
  const without: Turn[] = []
  const withArchive: Turn[] = []
  for (const { turn } of [archived, plain]) await turn(request, 64, Math.min(seconds, 3))
  const term = await readTerm()
  for (let round = 0; round < rounds; round++) {
    tell(`round ${round + 1} of ${rounds}`)
    for (const service of orderIn(round, [archived, plain])) {
      const turns = service === plain ? without : withArchive
      turns.push(await service.turn(request, 64, seconds))
      if (service === archived) await pause(settleMs)
    }
  }
  return {
    'throughput / without': ratiosOf('perSecond', withArchive, without).median,
    'CPU / without': ratiosOf('cpuUs', withArchive, without).median,
    elections: electionsBetween(term, await readTerm()),
  }
}

/** The moment with the most commands since its base. */
const findSlowestMoment = (objects: ReadonlyArray<ArchiveObject>): { readonly index: number; readonly commands: number } => {
  let slowest = { index: 0, commands: 0 }
  let commands = 0
  // A base follows the segment that ends at its index.
  for (const object of objects.toSorted((a, b) => a.index - b.index || Number(isBase(a)) - Number(isBase(b)))) {
    commands = isBase(object) ? 0 : commands + object.commands
    if (commands > slowest.commands) slowest = { index: object.index - 1, commands }
  }
  return slowest
}

const BackupCost = z.object({ seconds: z.number(), maxRssBytes: z.number() })

const makeBackup = async (place: string, index: number, file: string): Promise<z.infer<typeof BackupCost>> => {
  const program = fileURLToPath(new URL('archiveBackup.js', import.meta.url))
  const { stdout } = await promisify(execFile)(process.execPath, [...process.execArgv, program, place, String(index), file])
  return BackupCost.parse(JSON.parse(stdout))
}
