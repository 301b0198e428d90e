import type { PlayedFile } from './files.js'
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

This page explains Raft in pictures, from the first election to Figure 8 of the paper. Each picture shows real servers
in virtual time, and is drawn from a test. The text below a picture is the test itself.

- **Time** goes from left to right.
- **Each server** has a lane with its role and its term.
- **An arc** is an election timer, and a dot is its timeout.
- **A letter from above** is a command of a client, and \`?\` is a read. A letter in a circle is a command that the state
  machine applies.

The [vocabulary](../marbles/vocabulary.md) explains the rows of the text. \`npm run harness -- marbles draw\` creates this page.
`

const tail = `## In your own tests

\`marbles\` of \`rxraft/testing\` runs such diagrams in any test runner. If a row differs, it throws an error that shows
both rows. With one argument, the rows describe a cluster. With two, they describe your own streams:

\`\`\`ts
import { map } from 'rxjs'
import { type GivenRows, marbles } from 'rxraft/testing'

marbles(\`
  cluster     3
  n1 timeout  5ms
  n1 client   ---------x
  time        0....5....10..
  n1 role     f----c-L------
  n1 answer   -----------x--
\`)

const double = { values: { a: 1, b: 2, c: 4 }, run: ({ hot }: GivenRows) => ({ doubled: hot<number>('numbers').pipe(map((n) => n * 2)) }) }
marbles(\`
  numbers  --a--b--|
  doubled  --b--c--|
\`, double)
\`\`\`
`

/** The page, from the played files. */
const pageOf = (files: ReadonlyArray<PlayedFile>): string =>
  [
    head,
    ...Object.entries(chapters).flatMap(([name, title]) => {
      const { played } = files.find((file) => file.name === name)!
      return [
        `## ${title}\n`,
        ...played.map(({ scenario: { title, section, description, rows } }, position) => {
          const width = Math.max(...rows.map((row) => row.name.length)) + 2
          const lines = rows.flatMap((row) => [...(row.name === 'time' ? [''] : []), `${row.name.padEnd(width)}${row.text}`.trimEnd()])
          return [
            `### ${title}\n`,
            `${description}\n`,
            `![${title}](marbles/${pictureName(name, position)})\n`,
            `<details><summary>${section}, as text</summary>\n`,
            `\`\`\`text\n${lines.join('\n')}\n\`\`\`\n`,
            '</details>\n',
          ].join('\n')
        }),
      ]
    }),
    tail,
  ].join('\n')

/** The page and its pictures, by their paths in docs/. */
export const documents = (files: ReadonlyArray<PlayedFile>): ReadonlyMap<string, string> =>
  new Map([
    ['raft-in-marbles.md', pageOf(files)],
    ...files
      .filter(({ name }) => name in chapters)
      .flatMap(({ name, played }) =>
        played.map((one, position): [string, string] => [`marbles/${pictureName(name, position)}`, pictureOf(one)]),
      ),
  ])
