/**
 * The checks of the last release that fail on purpose, each with the first words of its step in the changelog. A check
 * has the name under which the harness prints its failure. Empty the list after a release.
 */
export const intendedBreaks: Readonly<Record<string, string>> = {
  'docs/tables.md.70.ts': 'Delete the third argument of `index`',
  'examples/tracker': 'Delete the third argument of `index`',
  'examples/tracker/app.test.ts': 'Delete the third argument of `index`',
}
