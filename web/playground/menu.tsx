import type { ComponentChildren } from 'preact'
import { useId } from 'preact/hooks'

interface MenuProps {
  readonly label: ComponentChildren
  readonly onToggle?: (isOpen: boolean) => void
  readonly children: ComponentChildren
}

/** A button, and what it opens above the page. Escape or a click beside it closes that. */
export const Menu = ({ label, onToggle, children }: MenuProps) => {
  const id = useId()
  return (
    <>
      <button type="button" popovertarget={id}>
        {label}
      </button>
      <div class="menu" id={id} popover="auto" onToggle={({ newState }) => onToggle?.(newState === 'open')}>
        {children}
      </div>
    </>
  )
}
