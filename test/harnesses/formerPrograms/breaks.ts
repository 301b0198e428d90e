/**
 * The checks of the last release that fail on purpose, each with the first words of its step in the changelog. A check
 * has the name under which the harness prints its failure. Empty the list after a release.
 */
export const intendedBreaks: Readonly<Record<string, string>> = {}
