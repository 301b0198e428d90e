import { useLayoutEffect, useRef } from 'preact/hooks'

/** On a phone a picture scrolls, because its text must stay readable. */
export const minWidth = 704

/** The picture passes below the names of the servers. */
const fitting = `<style>
svg { display: block; width: 100%; min-width: ${minWidth}px; height: auto }
</style>`

interface DrawnProps {
  readonly svg: string
  readonly label: string
  /** From 0 to 1: a picture that is wider than the screen is first shown up to this part of its width. */
  readonly upTo?: number
}

/** A picture as SVG. Its style does not reach the page. */
export const Drawn = ({ svg, label, upTo = 0 }: DrawnProps) => {
  const frame = useRef<HTMLDivElement>(null)
  const keepNames = (): void => {
    // An event of scrolling may come after the picture has left the page.
    if (frame.current === null) return
    const { scrollLeft, shadowRoot } = frame.current
    const picture = shadowRoot!.querySelector('svg')!
    const shift = (scrollLeft * picture.viewBox.baseVal.width) / picture.clientWidth
    for (const name of picture.querySelectorAll('.name, .gutter')) name.setAttribute('transform', `translate(${shift})`)
    picture.querySelector('.gutter')!.setAttribute('display', shift > 0 ? 'inline' : 'none')
  }
  useLayoutEffect(() => {
    const scrolls = frame.current!
    const root = scrolls.shadowRoot ?? scrolls.attachShadow({ mode: 'open' })
    root.innerHTML = fitting + svg
    const picture = root.querySelector('svg')!
    // What comes last is drawn above the rest.
    const right = Math.max(
      ...Array.from(picture.querySelectorAll<SVGTextElement>('.name'), (name) => name.getBBox().x + name.getBBox().width),
      0,
    )
    picture.insertAdjacentHTML('beforeend', `<rect class="paper gutter" width="${right + 8}" height="100%" display="none"/>`)
    picture.append(...picture.querySelectorAll('.name'))
    scrolls.scrollLeft = scrolls.scrollWidth * upTo - scrolls.clientWidth
    keepNames()
  }, [svg])
  return <div class="scrolls" tabIndex={0} role="region" aria-label={label} ref={frame} onScroll={keepNames} />
}
