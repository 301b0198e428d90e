import { posix } from 'node:path'

/** The pages that the first column of the tables in `text` links to. */
const pagesIn = (text, folder) =>
  [...text.matchAll(/^\|([^|]*)\|/gm)]
    .flatMap(([, cell]) => [...cell.matchAll(/\[([^\]]+)\]\(([^)]+)\)/g)])
    .map(([, name, target]) => ({ text: name.replaceAll('`', ''), link: posix.join('/', folder, target) }))

/** The sidebar for the table of contents of `folder`: a group for each heading that has a table of pages. */
export const sidebarOf = (contents, folder) =>
  contents
    .split(/^#+ /m)
    .map((section) => ({ text: section.split('\n')[0], items: pagesIn(section, folder) }))
    .filter(({ items }) => items.length > 0)
