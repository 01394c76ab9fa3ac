/** Draws Mermaid diagrams during the build, once for each theme. Browsers only load pictures. */
import { createHash } from 'node:crypto';

import { render } from 'mermaid';

const mermaidThemes = { light: 'neutral', dark: 'dark' } as const;

const pathOf = (source: string, theme: string): string =>
  `diagrams/${createHash('sha256').update(source).digest('hex').slice(0, 12)}-${theme}.svg`;

/** Returns the pictures of a diagram by their paths on the site. Rejects if the source has an error. */
export async function drawDiagram(source: string): Promise<Map<string, string>> {
  const pictures = new Map<string, string>();
  for (const [name, theme] of Object.entries(mermaidThemes)) {
    const { svg, width, height } = await render('diagram', source, { config: { theme } });
    pictures.set(pathOf(source, name), svg.replace('width="100%"', `width="${width}" height="${height}"`));
  }
  return pictures;
}

/** The style sheet hides the picture of the other theme. */
export function diagramHtml(source: string): string {
  const pictures = Object.keys(mermaidThemes).map(
    (theme) => `<img class="for-${theme}" src="/${pathOf(source, theme)}" alt="Diagram">`,
  );
  return `<figure class="diagram" tabindex="0">${pictures.join('')}</figure>\n`;
}
