import { setTimeout } from 'node:timers/promises'
import { z } from 'zod'
import { timeLimitMs } from './http.js'
import type { Settings } from './settings.js'

const maxTries = 120
const failure = z.object({ reason: z.string(), message: z.string() })

/** Adds a show through the API, unless it is there already. So a repeat is safe, and it tries one replica after another. */
export const addShow = async ({ ORIGINS, ADMIN_TOKEN }: Settings, path: '/shows' | '/imports', show: object): Promise<void> => {
  const request = { method: 'POST', headers: { authorization: `Bearer ${ADMIN_TOKEN}` }, body: JSON.stringify(show) }
  for (let tries = 1; ; tries++) {
    const url = new URL(path, ORIGINS[(tries - 1) % ORIGINS.length])
    const { reason, message } = await fetch(url, { ...request, signal: AbortSignal.timeout(2 * timeLimitMs) })
      .then(async (response) => (response.ok ? { reason: 'done', message: await response.text() } : failure.parse(await response.json())))
      .catch(() => ({ reason: 'unavailable', message: 'No replica answers. Start the cluster, or correct PORT.' }))
    if (reason === 'done' || reason === 'id-in-use') return
    if (!['unavailable', 'unknown'].includes(reason) || tries === maxTries) throw new Error(`POST ${url.href}: ${message}`)
    if (tries % 20 === 0) console.error(`POST ${url.href}: ${message} Trying again.`)
    await setTimeout(500)
  }
}
