/**
 * The checks of the last release that fail on purpose, each with the first words of its step in the changelog. A check
 * has the name under which the harness prints its failure. Empty the list after a release.
 */
export const intendedBreaks: Readonly<Record<string, string>> = {
  // The client of "Follow the leader" reads `Stopped` as a value.
  'documented program 9': 'The Observable of a call fails if the call has surely changed nothing',
  'examples/tickets': "The `event` of a page's `restored$` still has all endings",
}
