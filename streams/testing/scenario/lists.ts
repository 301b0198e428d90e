import type { Row } from './file.js'

/** Letters for several signs at one instant, in the order in which a scenario needs them. */
const spare = [...Array.from('αβγδεζηθκλμνξπρστφχψω'), ...Array.from({ length: 240 }, (_, i) => String.fromCharCode(0x100 + i))]

/** The row `where`: the meaning of its letters, such as `α = ta`. */
export class Lists {
  private readonly letters: Map<string, string>
  private readonly used = new Set<string>()

  constructor(text: string) {
    this.letters = new Map([...text.matchAll(/(\S) = (\S+?)(?:,|$)/g)].map(([, letter = '', signs = '']) => [signs, letter]))
  }

  /** The signs that a letter stands for. */
  signs(letter: string): string {
    return [...this.letters].find(([, known]) => known === letter)?.[0] ?? letter
  }

  /** The same for a row that is given: the letter is in use. */
  readonly given = (letter: string): string => {
    const signs = this.signs(letter)
    this.letter(signs)
    return signs
  }

  /** The letter for these signs; a new one if there is none. */
  readonly letter = (signs: string): string => {
    if (Array.from(signs).length === 1) return signs
    const taken = [...this.letters.values()]
    const letter = this.letters.get(signs) ?? spare.find((free) => !taken.includes(free)) ?? '*'
    this.letters.set(signs, letter)
    this.used.add(signs)
    return letter
  }

  get text(): string {
    return [...this.letters]
      .filter(([signs]) => this.used.has(signs))
      .map(([signs, letter]) => `${letter} = ${signs}`)
      .join(', ')
  }
}

/** The lists of all rows `where`. */
export const listsIn = (rows: ReadonlyArray<Row>): Lists =>
  new Lists(rows.flatMap(({ name, text }) => (name === 'where' ? [text] : [])).join(', '))
