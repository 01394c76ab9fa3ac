/** Makes VitePress read pages that were written for GitHub. */
import { slug } from 'github-slugger';
import type { MarkdownEnv, MarkdownOptions, MarkdownRenderer } from 'vitepress';

import { addressOf, isExternal, targetOf } from './addresses.ts';
import { diagramHtml } from './diagrams.ts';

export const markdown: MarkdownOptions = {
  // `<NAME>` and `{name}` are text.
  html: false,
  attrs: { disable: true },
  anchor: { slugify: (heading) => slug(heading) },
  theme: { light: 'github-light', dark: 'github-dark-default' },
  config: (md) =>
    void md.disable('emoji').use(hideComments).use(disableTemplates).use(translateLinks).use(showDiagrams).use(keepFlagsWhole),
};

/** Hides comments that have a line of their own, such as the markers around generated tables. */
function hideComments(md: MarkdownRenderer): void {
  md.block.ruler.before(
    'table',
    'comment',
    (state, line, _end, isProbe) => {
      if (!/^<!--.*-->$/.test(state.getLines(line, line + 1, 0, false).trim())) return false;
      if (!isProbe) state.line = line + 1;
      return true;
    },
    { alt: ['paragraph', 'blockquote'] },
  );
}

/** Vue would otherwise evaluate `{{ name }}`. */
function disableTemplates(md: MarkdownRenderer): void {
  const render = md.render.bind(md);
  md.render = (text, env) => `<div v-pre>${render(text, env)}</div>`;
}

function translateLinks(md: MarkdownRenderer): void {
  for (const [rule, attribute] of Object.entries({ link_open: 'href', image: 'src' })) {
    const render = md.renderer.rules[rule]!;
    md.renderer.rules[rule] = (tokens, at, options, env: MarkdownEnv, renderer) => {
      const token = tokens[at]!;
      const href = token.attrGet(attribute) ?? '';
      if (!isExternal(href) && !href.startsWith('#')) {
        const { path, anchor } = targetOf(href, env.relativePath);
        token.attrSet(attribute, addressOf(path) + (anchor && `#${anchor}`));
      }
      return render(tokens, at, options, env, renderer);
    };
  }
}

function showDiagrams(md: MarkdownRenderer): void {
  const render = md.renderer.rules.fence!;
  md.renderer.rules.fence = (tokens, at, ...rest) => {
    const { info, content } = tokens[at]!;
    return info === 'mermaid' ? diagramHtml(content) : render(tokens, at, ...rest);
  };
}

/** Browsers break lines after any hyphen, even between the two of `--flag`. Words too long for a phone can still break. */
function keepFlagsWhole(md: MarkdownRenderer): void {
  const wordLengthMax = 28;
  const protect = (word: string): string =>
    word.includes('-') && word.length <= wordLengthMax ? `<span class="word">${word}</span>` : word;
  md.renderer.rules.code_inline = (tokens, at) =>
    `<code>${md.utils.escapeHtml(tokens[at]!.content).replace(/\S+/g, protect)}</code>`;
}
