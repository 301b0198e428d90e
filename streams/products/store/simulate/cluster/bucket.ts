import { parseName } from '../../../../../src/products/store/archive/names.js'
import { memorySink } from '../../archive/memorySink.js'
import type { ArchiveSink } from '../../archive/sink.js'
import { whole } from '../../../../testing/simulate/random.js'
import type { History } from '../checks/history.js'
import { type Process, randomFor } from '../../../../testing/runtime/process.js'

/** A fault of the sink, for all hosts or for one. */
export interface Outage {
  readonly kind: 'fails' | 'hangs' | 'loses its answers'
  readonly host: string | null
  /** The number of calls that it has hit. */
  calls: number
}

const latencyMs = { min: 1, max: 40 }

/** The object storage of a simulated archive. An upload that breaks off leaves half an object. */
export class Bucket {
  readonly objects = new Map<string, Uint8Array>()
  /** Each object that was ever complete, including the deleted ones. */
  readonly written = new Map<string, Uint8Array>()
  /** The true wall time of each deletion, by the name of the object. */
  readonly deletedAt = new Map<string, number>()
  /** The truth about each history, by its name in the archive. */
  readonly histories = new Map<string, History>()
  readonly outages = new Set<Outage>()

  /** Makes the sink of a process whose replica belongs to this history. */
  connect(process: Process, history: History): ArchiveSink {
    const { seed, time, story, startsAt } = process.run
    const random = randomFor(seed, `sink of ${process.name} ${time.now}`)
    const memory = memorySink(this.objects)
    const call = async <T>(perform: () => Promise<T>): Promise<T> => {
      await process.sleep(whole(random, latencyMs))
      const outage = [...this.outages].find(({ host }) => host === null || host === process.name)
      if (outage !== undefined) outage.calls++
      if (outage?.kind === 'hangs') await new Promise(() => undefined)
      // Some calls pass, so that uploads fail too, and not only the listings before them.
      const failure = random() < 0.5 ? outage?.kind : undefined
      if (failure === 'fails') throw new Error('The simulated sink fails.')
      const answer = await perform()
      await process.sleep(whole(random, latencyMs))
      if (failure === 'loses its answers') throw new Error('The simulated sink has lost its answer.')
      return answer
    }
    return {
      put: (name, bytes) => {
        const prefix = parseName(name)!.history
        if ((this.histories.get(prefix) ?? history) !== history) story.fail('archive', `Two histories have the name ${prefix}.`)
        this.histories.set(prefix, history)
        this.objects.set(name, bytes.subarray(0, bytes.length >> 1))
        return call(() => {
          this.written.set(name, bytes)
          return memory.put(name, bytes)
        })
      },
      get: (name) => call(() => memory.get(name)),
      list: (prefix, after) => call(() => memory.list(prefix, after)),
      delete: (name) =>
        call(() => {
          if (this.objects.has(name)) this.deletedAt.set(name, startsAt + time.now)
          return memory.delete(name)
        }),
    }
  }
}
