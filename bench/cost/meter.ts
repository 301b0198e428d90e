import { GCProfiler, getHeapStatistics } from 'node:v8'

/** What one command costs a process. The counts repeat well, even on a busy machine. */
export type Cost = Readonly<Record<'bytes' | 'JSON.parse' | 'JSON.stringify' | 'µs', number>>

const { parse, stringify } = JSON
const calls = { parse: 0, stringify: 0 }

Object.assign(JSON, {
  parse: (text: string, reviver?: Parameters<typeof parse>[1]): unknown => {
    calls.parse++
    return parse(text, reviver)
  },
  stringify: (value: unknown, replacer?: Parameters<typeof stringify>[1], space?: number): string => {
    calls.stringify++
    return stringify(value, replacer, space)
  },
})

/** Starts to count. The returned function stops, and divides by the number of commands. */
export const startMeter = (): ((commands: number) => Cost) => {
  const profiler = new GCProfiler()
  profiler.start()
  const before = { ...calls, heap: getHeapStatistics().used_heap_size, cpu: process.cpuUsage() }
  return (commands) => {
    const { user, system } = process.cpuUsage(before.cpu)
    let bytes = getHeapStatistics().used_heap_size - before.heap
    for (const { beforeGC, afterGC } of profiler.stop().statistics)
      bytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize
    return {
      bytes: Math.round(bytes / commands),
      'JSON.parse': Number(((calls.parse - before.parse) / commands).toFixed(1)),
      'JSON.stringify': Number(((calls.stringify - before.stringify) / commands).toFixed(1)),
      µs: Math.round((user + system) / commands),
    }
  }
}
