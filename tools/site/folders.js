import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const root = fileURLToPath(new URL('../..', import.meta.url))
export const site = join(root, 'site')
/** What VitePress reads. It copies the folder `public` in there as it is. */
export const source = join(site, 'markdown')
/** The finished site. Its links are relative, so a web server can serve it under any path. */
export const built = join(site, 'html')
