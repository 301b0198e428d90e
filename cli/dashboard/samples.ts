/** A line of Prometheus' text format, without the prefix of its name. */
export interface Sample {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
}

const unescaped = (text: string): string => text.replace(/\\(.)/g, (_, letter: string) => (letter === 'n' ? '\n' : letter))

const labelsIn = (text: string): Sample['labels'] =>
  Object.fromEntries(Array.from(text.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g), ([, name = '', value = '']) => [name, unescaped(value)]))

export const samplesIn = (text: string): ReadonlyArray<Sample> =>
  text.split('\n').flatMap((line) => {
    const [, name, labels = '', value] = /^rxraft_(\w+)(\{.*\})? (\S+)$/s.exec(line) ?? []
    return name === undefined ? [] : [{ name, labels: labelsIn(labels), value: Number(value) }]
  })

export const sum = (all: ReadonlyArray<number>): number => all.reduce((total, one) => total + one, 0)

export const totalOf = (samples: ReadonlyArray<Sample>): number => sum(samples.map(({ value }) => value))

const seriesOf = ({ name, labels }: Sample): string => name + JSON.stringify(labels)

/** The growth of one process's counters. If any has fallen or gone, it has restarted, and all have begun at zero. */
export const growthOf = (before: ReadonlyArray<Sample>, after: ReadonlyArray<Sample>): ReadonlyArray<Sample> => {
  const former = new Map(before.map((sample) => [seriesOf(sample), sample.value]))
  const grown = after.map((sample) => ({ ...sample, value: sample.value - (former.get(seriesOf(sample)) ?? 0) }))
  const remaining = after.filter((sample) => former.has(seriesOf(sample)))
  const hasRestarted = remaining.length < former.size || grown.some(({ value }) => value < 0)
  return (hasRestarted ? after : grown).filter(({ value }) => value > 0)
}
