/** Makes VitePress read Markdown as GitHub does. */
import { anchorOf } from '../packedFiles.js'

/** The tags that pages use. Any other `<T>` is text. */
const onlyKnownTags = (html) => html.replace(/<(?!!--|\/?(?:a|br|details|img|kbd|sub|summary|sup)[\s/>])/g, '&lt;')

const config = (md) => {
  md.renderer.rules.html_block = md.renderer.rules.html_inline = (tokens, i) => onlyKnownTags(tokens[i].content)
  // Vue gets each page as a string, and not as a template. So `{{` is text, and the build is much faster.
  const render = md.renderAsync.bind(md)
  md.renderAsync = async (text, env) => `<div v-html="${md.utils.escapeHtml(JSON.stringify(await render(text, env)))}"></div>`
}

const syntaxOfVitePress = ['attrs', 'component', 'container', 'eagerFrontmatterInterpolation', 'emoji', 'include', 'snippet', 'toc']

export const markdown = {
  ...Object.fromEntries(syntaxOfVitePress.map((name) => [name, false])),
  anchor: { slugify: anchorOf },
  theme: { light: 'github-light-default', dark: 'github-dark-default' },
  languageAlias: { crontab: 'shellscript' },
  config,
}
