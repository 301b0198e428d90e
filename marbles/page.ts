import { readFileSync } from 'node:fs'
import { diagramOf } from './diagram.js'
import type { PlayedFile } from './files.js'
import type { Row } from '../streams/testing/scenario/file.js'
import { pictureOf } from '../streams/testing/picture/played.js'

/** The name of the picture of a scenario: `elections-1.svg`. */
const pictureName = (file: string, position: number): string => `${file}-${position + 1}.svg`

/** The chapters of docs/raft-in-marbles.md: files with scenarios of a cluster. */
const chapters: Readonly<Record<string, string>> = {
  elections: 'Elections',
  'pre-vote': 'Stable leaders',
  replication: 'Replication',
  persistence: 'Disks',
  crashes: 'Crashes',
  reads: 'Reads',
  snapshots: 'Snapshots',
  transfer: 'Leadership transfer',
  membership: 'Membership changes',
  figures: 'Figure 7 and Figure 8',
}

const head = `# Raft in marbles

This guide explains Raft in pictures, from the first election to Figure 8 of the paper. Each picture shows real servers
in virtual time, and is drawn from a test. The first of each chapter shows that test as text, and \`marbles/\` in the
repository has all.

- **Time** goes from left to right.
- **Each server** has a lane with its role and its term.
- **An arc** is an election timer, and a dot is its timeout.
- **A letter from above** is a command of a client, and \`?\` is a read. A letter in a circle is a command that the state
  machine applies.

The [vocabulary](../marbles/vocabulary.md) explains the rows of the text, and [Testing](testing.md) how to write your
own. \`npm run harness -- marbles draw\` creates the chapters with pictures. In [the playground](#the-playground) you can cause such
faults yourself.
`

/** The last section of the page is not drawn. It is edited in the page itself, and each drawing keeps it. */
const playgroundSection = (): string =>
  /^## The playground\n.*/ms.exec(readFileSync(new URL('../docs/raft-in-marbles.md', import.meta.url), 'utf8'))![0]

const detailsOf = (rows: ReadonlyArray<Row>): string => {
  const width = Math.max(...rows.map((row) => row.name.length)) + 2
  const lines = rows.flatMap((row) => [...(row.name === 'time' ? [''] : []), `${row.name.padEnd(width)}${row.text}`.trimEnd()])
  return `<details><summary>The test</summary>\n\n\`\`\`text\n${lines.join('\n')}\n\`\`\`\n\n</details>\n`
}

/** The page, from the played files. */
const pageOf = (files: ReadonlyArray<PlayedFile>): string =>
  [
    head,
    ...Object.entries(chapters).flatMap(([name, title]) => {
      const { played } = files.find((file) => file.name === name)!
      return [
        `## ${title}\n`,
        ...played.map(({ scenario: { title, section, description, rows } }, position) =>
          [
            `### ${title}\n`,
            `${description}\n(${section})\n`,
            `![${title}](marbles/${pictureName(name, position)})\n`,
            ...(position === 0 ? [detailsOf(rows)] : []),
          ].join('\n'),
        ),
      ]
    }),
    playgroundSection(),
  ].join('\n')

/** The page, its pictures and those of docs/composing.md, by their paths in docs/. */
export const documents = (files: ReadonlyArray<PlayedFile>): ReadonlyMap<string, string> =>
  new Map([
    ['raft-in-marbles.md', pageOf(files)],
    ...files
      .filter(({ name }) => name in chapters || name === 'composing')
      .flatMap(({ name, played }) =>
        played.map((one, position): [string, string] => [
          `marbles/${pictureName(name, position)}`,
          name in chapters ? pictureOf(one) : diagramOf(one.scenario),
        ]),
      ),
  ])
