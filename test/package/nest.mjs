import { spawn } from 'node:child_process'
import { once } from 'node:events'

/* Three processes of examples/nest take votes. Then they start again, and the votes are still there. */

/** The first of three free ports. */
const [RAFT_PORT] = process.argv.slice(2)

/** Resolves with the address that the process prints. */
const start = (ID) => {
  const child = spawn(process.execPath, ['nest/main.js'], { env: { ...process.env, ID, RAFT_PORT, PORT: '0' } })
  let told = ''
  const url = new Promise((resolve, reject) => {
    const hear = (text) => {
      told += text
      const [found] = /http:\/\/\S+(?=\n)/.exec(told) ?? []
      if (found !== undefined) resolve(found)
    }
    child.stdout.on('data', hear)
    child.stderr.on('data', hear)
    child.on('exit', () => reject(new Error(told)))
  })
  return { child, url }
}

const stop = async ({ child }) => {
  if (child.exitCode !== null) return
  child.kill('SIGTERM')
  await once(child, 'exit')
}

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

for (const before of [0, 1]) {
  const servers = ['n1', 'n2', 'n3'].map(start)
  try {
    const [first, second, third] = await Promise.all(servers.map(({ url }) => url))
    const { status } = await fetch(`${first}/water`, { method: 'POST' })
    if (status !== 400) throw new Error(`An unknown drink is answered with ${status}.`)
    await fetch(`${second}/tea`, { method: 'POST' })
    const { tea, coffee } = await live(third, ({ tea }) => tea > before)
    if (tea !== before + 1 || coffee !== 0) throw new Error(`There are ${tea} votes for tea and ${coffee} for coffee.`)
  } finally {
    await Promise.all(servers.map(stop))
  }
}
