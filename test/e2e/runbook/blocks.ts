import { readFileSync } from 'node:fs'

/** Commands or settings on a page. */
interface Block {
  readonly heading: string
  readonly text: string
}

const blocksOf = (page: string): ReadonlyArray<Block> =>
  readFileSync(`docs/${page}.md`, 'utf8')
    .split(/^(?=##+ )/m)
    .flatMap((section) => {
      const heading = /^#+ (.*)/.exec(section)![1]!
      return [...section.matchAll(/```(?:sh|json|crontab)\n(.*?) *```/gs)].map(([, text]) => ({ heading, text: text! }))
    })

const blocks = ['service', 'membership', 'operations'].flatMap(blocksOf)
const unused = new Set(blocks)

/** The text of a block below a heading of the runbook. The first one has the number 1. */
export const block = (heading: string, number = 1): string => {
  const found = blocks.filter((one) => one.heading === heading)[number - 1]
  if (found === undefined) throw new Error(`The runbook has no block ${number} below "${heading}".`)
  unused.delete(found)
  return found.text
}

/** The heading of each block that no test has asked for. */
export const unusedBlocks = (): ReadonlyArray<string> => [...unused].map(({ heading }) => heading)
