import type { ComponentChildren } from 'preact'
import { useId } from 'preact/hooks'

/** A button, and what it opens above the page. Escape or a click beside it closes that. */
export const Menu = ({ label, children }: { readonly label: ComponentChildren; readonly children: ComponentChildren }) => {
  const id = useId()
  return (
    <>
      <button type="button" popovertarget={id}>
        {label}
      </button>
      <div class="menu" id={id} popover="auto">
        {children}
      </div>
    </>
  )
}
