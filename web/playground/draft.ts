import { either } from 'fp-ts'
import { useEffect, useRef, useState } from 'preact/hooks'
import { firstDiagram } from './diagram.js'
import { maxLinkCharacters } from './session.js'

/* The text of the editor lives in the storage of its tab. The address has it too, if it is short enough for a link. */

const storedName = 'rxraft-marbles'

/** The address changes when no key has come for this long, because browsers refuse many changes in a row. */
const restMs = 400

/** True while the address names the editor. */
export const isAtEditor = (): boolean => /^#marbles(=|$)/.test(location.hash)

/** The part of a link after its `#`; null if the text is too long for a link. */
export const linkOfMarbles = (marbles: string): string | null => {
  const link = new URLSearchParams({ marbles }).toString()
  return link.length > maxLinkCharacters ? null : link
}

const addressOf = (text: string): string => `#${linkOfMarbles(text) ?? 'marbles'}`

const linked = (): string | null =>
  location.hash.startsWith('#marbles=') ? new URLSearchParams(location.hash.slice(1)).get('marbles') : null

/** The storage may be full or turned off. Then only the address keeps the text. */
const inStorage = <A>(use: (storage: Storage) => A): A | null =>
  either.toUnion(
    either.tryCatch(
      () => use(sessionStorage),
      () => null,
    ),
  )

const store = (text: string): void =>
  void inStorage((storage) => {
    storage.removeItem(storedName) // An older text must not stay in place of one that does not fit.
    storage.setItem(storedName, text)
  })

/** At a reload the address may lack the last keys. */
const firstText = (): string => {
  const stored = inStorage((storage) => storage.getItem(storedName))
  const isReload = performance.getEntriesByType('navigation').some((entry) => 'type' in entry && entry.type === 'reload')
  const text = (isReload ? stored : null) ?? linked() ?? stored ?? firstDiagram
  store(text)
  return text
}

export interface Draft {
  readonly text: string
  /** True while the page shows the editor. */
  readonly isOpen: boolean
  readonly change: (text: string) => void
  /** Opens the editor with a text, in a new entry of the history. */
  readonly open: (text: string) => void
  /** Leaves the editor for the run with this link. */
  readonly close: (link: string | null) => void
}

/** The text of the editor, which follows the address. */
export const useDraft = (): Draft => {
  const [text, setText] = useState(firstText)
  const [isOpen, setOpen] = useState(isAtEditor)
  // Each entry of the history names its draft. Back and Forward then replace only the text of another draft.
  const name = useRef<unknown>(history.state ?? Math.random())
  const change = (typed: string): void => {
    store(typed)
    setText(typed)
  }
  const keep = (): void => {
    if (isAtEditor()) history.replaceState(name.current, '', addressOf(text))
  }
  useEffect(() => {
    const resting = setTimeout(keep, restMs)
    return () => clearTimeout(resting)
  }, [text, isOpen])
  useEffect(() => {
    const follow = (): void => {
      const given = linked()
      if (given !== null && history.state !== name.current) {
        name.current = history.state ?? Math.random()
        change(given)
      }
      setOpen(isAtEditor())
    }
    addEventListener('popstate', follow)
    return () => removeEventListener('popstate', follow)
  }, [])
  const go = (address: string, nextName: unknown = name.current): void => {
    keep()
    name.current = nextName
    history.pushState(nextName, '', address)
    setOpen(isAtEditor())
  }
  const open = (opened: string): void => {
    go(addressOf(opened), opened === text ? name.current : Math.random())
    change(opened)
  }
  const close = (link: string | null): void => {
    if (isAtEditor()) go(`#${link ?? ''}`)
  }
  return { text, isOpen, change, open, close }
}
