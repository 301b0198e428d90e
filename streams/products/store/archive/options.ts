import { record, whole } from '../../../../src/options/checks.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { checkNames } from '../../../../src/options/names.js'
import { dayMs, type WriterSettings } from '../../../../src/products/store/archive/writerState.js'
import { type ArchiveSink, checkSink } from './sink.js'

/** Where a store saves itself continuously, and for how long. */
export interface ArchiveOptions {
  /**
   * The destination, such as `s3Sink` or `directorySink`. The replicas may share one. If each has its own, each writes
   * a whole archive.
   */
  readonly sink: ArchiveSink
  /**
   * The longest time that a change waits for its upload. With ten seconds, a busy store uploads about 11,500 objects a
   * day, and a longer time lowers that number in proportion. An idle store uploads nothing, except once a minute while
   * it has idempotency keys. Default 10,000.
   */
  readonly everyMs?: number | undefined
  /**
   * Each moment stays restorable for at least this long. The last state of an idle store stays for ever. Default: seven
   * days.
   */
  readonly keepMs?: number | undefined
}

export type ResolvedArchive = WriterSettings & Pick<ArchiveOptions, 'sink'>

/** Fills in the defaults and checks the options. Throws `InvalidOption`. */
export const resolvedArchive = (options: ArchiveOptions): ResolvedArchive => {
  record('archive', options)
  if ('put' in options) throw new InvalidOption('archive', 'is a sink: write { sink }')
  checkNames(options, ['sink', 'everyMs', 'keepMs'], { within: 'archive' })
  const { sink, everyMs = 10_000, keepMs = 7 * dayMs } = options
  checkSink('archive.sink', sink)
  whole(1, dayMs)('archive.everyMs', everyMs)
  whole(everyMs)('archive.keepMs', keepMs)
  return { sink, everyMs, keepMs }
}
