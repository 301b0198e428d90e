import type { ComponentChildren } from 'preact'

interface PageProps {
  /** The name of a page in `docs/`. */
  readonly name: string
  /** The anchor of a section of that page. */
  readonly anchor?: string
  readonly children: ComponentChildren
}

/**
 * A link to a page of the documentation. `npm run harness -- site` names that about the playground in `index.html`, and
 * the others are beside it. Elsewhere there are no such pages, and so there is no link.
 */
export const Page = ({ name, anchor, children }: PageProps) => {
  const help = document.querySelector<HTMLLinkElement>('link[rel=help]')
  return help && <a href={new URL(`${name}.html${anchor === undefined ? '' : `#${anchor}`}`, help.href).href}>{children}</a>
}
