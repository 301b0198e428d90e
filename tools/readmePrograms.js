/** The programs of the README and the tutorial, with what they print, and the tests on docs/testing.md. */
import { readFileSync } from 'node:fs'

const read = (path) => readFileSync(new URL(`../${path}`, import.meta.url), 'utf8')
const readme = read('README.md')
const tutorial = read('docs/tutorial.md')
const blocksIn = (page, language) => [...page.matchAll(new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 'gs'))].map(([, text]) => text)
const isDurable = (program) => program.includes('openStore(')

/** The programs that end by themselves. One without a block of text after it prints nothing. */
export const programs = [...(readme + tutorial).matchAll(/```js\n(.*?)```(?:\n\n```text\n(.*?)```)?/gs)]
  .map(([, program, prints = '']) => ({ program, prints }))
  .filter(({ program }) => !isDurable(program))

/** The programs that run as three processes with disks. */
export const likes = blocksIn(tutorial, 'js').find(isDurable)
export const seats = blocksIn(readme, 'ts').find(isDurable)

export const tests = blocksIn(read('docs/testing.md'), 'js')

const seatsScript = blocksIn(readme, 'sh').find((script) => script.includes('seats.mts'))

/** The README's commands for `seats` on free ports, and what they print. `base` ends with 0. */
export const seatsAt = (base) => ({
  script: seatsScript.replace(/\b(750|300)(?=\d|\$n)/g, (digits) => String((digits === '750' ? base + 100 : base) / 10)),
  prints: [...seatsScript.matchAll(/^curl .*# (.*\n)/gm)].map(([, said]) => said).join(''),
})

const [, desk = ''] = /```sh\n(export RXRAFT_PEERS.*?)```/s.exec(readme) ?? []

/** The cluster at a desk as a script for bash, on other ports than those of a cluster that may run here, and what it prints. */
export const deskAt = (base) => ({
  script: `${desk.replace(/127\.0\.0\.1:750(\d)\/740\d/g, (_, n) => `127.0.0.1:${base + 100 + Number(n)}/${base + Number(n)}`)}kill %2 %3; wait\n`,
  prints: [...desk.matchAll(/npx rxraft (?:put|get).*# (.*)/g)].map(([, said]) => said),
})
