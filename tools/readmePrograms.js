/** The programs of the README and the tutorial, with what they print, and the tests on docs/testing.md. */
import { readFileSync } from 'node:fs'

const read = (path) => readFileSync(new URL(`../${path}`, import.meta.url), 'utf8')
const readme = read('README.md')

export const programs = [...(readme + read('docs/tutorial.md')).matchAll(/```js\n((?:(?!```).)*)```\n\n```text\n(.*?)```/gs)].map(
  ([, program, prints]) => ({
    program,
    prints,
  }),
)

/** The program that runs as three processes with disks. */
export const durable = [...readme.matchAll(/```js\n(.*?)```/gs)].map(([, program]) => program).find((text) => text.includes('openStore('))

export const tests = [...read('docs/testing.md').matchAll(/```js\n(.*?)```/gs)].map(([, program]) => program)

const [, desk = ''] = /```sh\n(export RXRAFT_PEERS.*?)```/s.exec(readme) ?? []

/** The cluster at a desk as a script for bash, on other ports than those of a cluster that may run here, and what it prints. */
export const deskAt = (base) => ({
  script: `${desk.replace(/127\.0\.0\.1:750(\d)\/740\d/g, (_, n) => `127.0.0.1:${base + 100 + Number(n)}/${base + Number(n)}`)}kill %2 %3; wait\n`,
  prints: [...desk.matchAll(/npx rxraft (?:put|get).*# (.*)/g)].map(([, said]) => said),
})
