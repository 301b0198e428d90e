import { Session } from 'node:inspector/promises'

/** Counts the calls of all JavaScript functions in this process, by V8's precise coverage. */
export const callCounter = (): { readonly startCalls: () => Promise<void>; readonly stopCalls: () => Promise<number> } => {
  const session = new Session()
  return {
    startCalls: async () => {
      session.connect()
      await session.post('Profiler.enable')
      await session.post('Profiler.startPreciseCoverage', { callCount: true })
    },
    stopCalls: async () => {
      const { result } = await session.post('Profiler.takePreciseCoverage')
      session.disconnect()
      return result.flatMap(({ functions }) => functions).reduce((sum, { ranges }) => sum + (ranges[0]?.count ?? 0), 0)
    },
  }
}
