/** The programs of the README, the tutorial and the guides on composing and testing, with what they print. */
import { readFileSync } from 'node:fs'

const read = (path) => readFileSync(new URL(`../${path}`, import.meta.url), 'utf8')
const readme = read('README.md')
const tutorial = read('docs/tutorial.md')
const composing = read('docs/composing.md')
const blocksIn = (page, language) => [...page.matchAll(new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 'gs'))].map(([, text]) => text)
const isDurable = (program) => program.includes('openStore(')
const isTest = (program) => program.includes("from 'node:test'")

/** The programs that end by themselves. One without a block of text after it prints nothing. */
export const programs = [...(readme + tutorial + composing).matchAll(/```js\n(.*?)```(?:\n\n```text\n(.*?)```)?/gs)]
  .map(([, program, prints = '']) => ({ program, prints }))
  .filter(({ program }) => !isDurable(program) && !isTest(program))

/** `cluster.mjs`, which the other programs on composing import. */
export const [cluster] = blocksIn(composing, 'js')

/** The program that runs as three processes with disks. */
export const likes = blocksIn(tutorial, 'js').find(isDurable)

export const tests = blocksIn(composing + read('docs/testing.md') + read('docs/testing-a-store.md'), 'js').filter(isTest)

const scriptWith = (text) => blocksIn(readme, 'sh').find((script) => script.includes(text))
/** The comments of a script's lines that match say what they print. */
const saidIn = (script, lines) => [...script.matchAll(lines)].map(([, said]) => said)

/** The README's store, its commands, and what they print. */
export const seats = {
  program: blocksIn(readme, 'ts').find(isDurable),
  script: scriptWith('seats.mts'),
  prints: saidIn(scriptWith('seats.mts'), /# (.*\n)/g).join(''),
}

const desk = scriptWith('RXRAFT_PEERS')

/** The cluster at a desk as a script for bash, on other ports than those of a cluster that may run here, and what it prints. */
export const deskAt = (base) => ({
  script: desk.replace(/127\.0\.0\.1:750(\d)\/740\d/g, (_, n) => `127.0.0.1:${base + 100 + Number(n)}/${base + Number(n)}`),
  prints: saidIn(desk, /^rxraft (?:put|get).*# (.*)/gm),
})
