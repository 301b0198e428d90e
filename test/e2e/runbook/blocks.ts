import { readFileSync } from 'node:fs'

/** Commands, settings or a program on a page. */
interface Block {
  readonly heading: string
  readonly text: string
}

/** The text of a page such as `membership`, or of one of its main sections, such as `troubleshooting#Timeouts`. */
const textOf = (page: string): string => {
  const [name, heading] = page.split('#')
  const text = readFileSync(`docs/${name!}.md`, 'utf8')
  return heading === undefined ? text : text.split(/^(?=## )/m).find((section) => section.startsWith(`## ${heading}\n`))!
}

/** A block of `text` is output. One of `typescript` is a file of a program, and one of `ts` compiles alone. */
const blocksOf = (page: string): ReadonlyArray<Block> =>
  textOf(page)
    .split(/^(?=##+ )/m)
    .flatMap((section) => {
      const heading = /^#+ (.*)/.exec(section)![1]!
      const all = [...section.matchAll(/```(\w*)\n(.*?) *```/gs)]
      return all.filter(([, language]) => language !== 'text').map(([, , text]) => ({ heading, text: text! }))
    })

export interface Runbook {
  /** The text of a block below a heading. The first one has the number 1. */
  readonly block: (heading: string, number?: number) => string
  /** The heading of each block that no test has asked for. */
  readonly unusedBlocks: () => ReadonlyArray<string>
}

export const runbookOf = (...pages: ReadonlyArray<string>): Runbook => {
  const blocks = pages.flatMap(blocksOf)
  const unused = new Set(blocks)
  return {
    block: (heading, number = 1) => {
      const found = blocks.filter((one) => one.heading === heading)[number - 1]
      if (found === undefined) throw new Error(`The runbook has no block ${number} below "${heading}".`)
      unused.delete(found)
      return found.text
    },
    unusedBlocks: () => [...unused].map(({ heading }) => heading),
  }
}
