import type { ComponentChildren } from 'preact'
import { useId } from 'preact/hooks'

interface PanelProps {
  readonly title: ComponentChildren
  /** Over all columns. */
  readonly wide?: boolean
  /** One more class, by which a page places it. */
  readonly kind?: string
  /** Stands beside the heading. */
  readonly note?: ComponentChildren
  readonly children: ComponentChildren
}

/** A part of a page with a heading, which also names it for screen readers. */
export const Panel = ({ title, wide = false, kind = '', note, children }: PanelProps) => {
  const id = useId()
  return (
    <section class={`panel ${wide ? 'wide' : kind}`} aria-labelledby={id}>
      <div class="heading">
        <h2 id={id}>{title}</h2>
        {note}
      </div>
      {children}
    </section>
  )
}
