import { deepEqual, equal } from 'node:assert/strict'
import { ids, lines, start, stop, until } from './replicas.mjs'

/* Three processes of examples/nest take votes, and one announces them. Then they start again, and have the votes. */

/** The first votes that the server sends for which `isExpected`. */
const live = async (url, isExpected) => {
  const { body } = await fetch(`${url}/live`)
  let text = ''
  for await (const chunk of body.pipeThrough(new TextDecoderStream())) {
    text += chunk
    const votes = [...text.matchAll(/^data: (.*)\n/gm)].map(([, data]) => JSON.parse(data)).find(isExpected)
    if (votes !== undefined) return votes
  }
  throw new Error(`The stream ended after ${text}`)
}

const urls = () => lines.flatMap((line) => /^The poll is at (\S+)/.exec(line)?.[1] ?? [])

for (const tea of [1, 2]) {
  lines.length = 0
  for (const id of ids) start('nest/main.js', id, { PORT: '0' })
  const [first, second, third] = await until('three addresses', () => urls().length === 3 && urls())
  equal((await fetch(`${first}/water`, { method: 'POST' })).status, 400)
  equal((await fetch(new URL('/livez', first))).status, 200)
  await fetch(`${second}/tea`, { method: 'POST' })
  deepEqual(await live(third, (votes) => votes.tea >= tea), { tea, coffee: 0 })
  await until('an announcement', () => lines.some((line) => line.includes(`tea ${tea}, coffee 0`)))
  // A reader that stays must not keep its process alive.
  const reading = (await fetch(`${first}/live`)).text().catch(() => null)
  let stopped = 0
  for (const id of ids) void stop(id, 'SIGTERM').then(() => stopped++)
  await until('the end of all after SIGTERM', () => stopped === ids.length)
  await reading
}
