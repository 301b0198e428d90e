import type { Dashboard } from '../../streams/products/kv/dashboard/state.js'
import { sseReader } from '../../streams/base/http/sse.js'
import { heard } from './heard.js'
import { messageOf } from './message.js'

export type Heard =
  | { readonly _tag: 'Live'; readonly dashboard: Dashboard }
  /** It is tried again after a second. `isGone`: the server has answered lately, and a new try has found it silent. */
  | { readonly _tag: 'Lost'; readonly message: string; readonly isGone: boolean }
  /** A token is needed, or another one. */
  | { readonly _tag: 'Denied'; readonly message: string }

const againMs = 1_000
/** A server sends news each second. One that is frozen or cut off closes no connection, so only its silence shows. */
const silenceMs = 6_000
/** An older state does not say which servers answer, as after the sleep of a laptop. */
const recentMs = 3 * silenceMs
const maxEventLength = 8 << 20

export const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

/**
 * Follows `/v1/dashboard` until `signal` is aborted or the server refuses the token. It uses `fetch`, because an
 * `EventSource` can show a token only in the URL, where logs keep it.
 */
export const follow = async (
  authorization: Readonly<Record<string, string>>,
  signal: AbortSignal,
  emit: (heard: Heard) => void,
): Promise<void> => {
  let dashboard: Dashboard | null = null
  let lastSeen: string | null = null
  let heardAt = -Infinity
  while (!signal.aborted) {
    const triedAt = Date.now()
    const silence = new AbortController()
    const awaitNews = (): ReturnType<typeof setTimeout> => setTimeout(() => silence.abort(), silenceMs)
    let waiting = awaitNews()
    try {
      const headers = { ...authorization, ...(lastSeen !== null && { 'last-event-id': lastSeen }) }
      const response: Response = await fetch('v1/dashboard', {
        headers,
        signal: AbortSignal.any([signal, silence.signal]),
        cache: 'no-store',
      })
      if (response.status === 401 || response.status === 403) {
        emit({ _tag: 'Denied', message: await messageOf(response) })
        return
      }
      if (!response.ok || response.body === null) throw new Error(await messageOf(response))
      const read = sseReader(maxEventLength)
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
      for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
        clearTimeout(waiting)
        waiting = awaitNews()
        heardAt = Date.now()
        for (const event of read(piece.value)) {
          dashboard = heard(dashboard, event)
          lastSeen = event.id
        }
        if (dashboard !== null) emit({ _tag: 'Live', dashboard })
      }
      emit({ _tag: 'Lost', message: 'The server has closed the connection.', isGone: false })
    } catch (error) {
      if (signal.aborted) return
      const isSilent = silence.signal.aborted || error instanceof TypeError
      const isGone = isSilent && heardAt < triedAt && Date.now() - heardAt < recentMs && navigator.onLine
      emit({ _tag: 'Lost', message: isSilent ? 'The server does not answer.' : (error as Error).message, isGone })
    } finally {
      clearTimeout(waiting)
    }
    await pause(againMs)
  }
}
