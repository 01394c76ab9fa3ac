import { formatYaml } from './data-output.ts';
import { jsonText } from './json.ts';

/** `line-per-item`: one line for each list item. `line-per-field`: the same layout as {@link formatJson}. */
export type JsonStyle = 'line-per-item' | 'line-per-field';

/**
 * Formats one object whose list arrives in pages: `{...head, [name]: [...], ...tail}`. Each page can be printed when it arrives, because the
 * whole list may not fit into memory.
 */
export class PagedData {
  readonly #form: JsonStyle | 'yaml';
  readonly #name: string;
  #isStarted = false;
  #isEmpty = true;

  /** Returns null if the output format is neither JSON nor YAML. */
  static of(form: string, name: string, style: JsonStyle): PagedData | null {
    if (form === 'yaml') return new PagedData('yaml', name);
    return form === 'json' ? new PagedData(style, name) : null;
  }

  private constructor(form: JsonStyle | 'yaml', name: string) {
    this.#form = form;
    this.#name = name;
  }

  /** Formats the next page. The first page also contains `head`, the fields before the list. */
  async formatPage(head: object, items: readonly unknown[]): Promise<string> {
    const start = this.#isStarted ? '' : await this.#formatStart(head);
    this.#isStarted = true;
    const isFirst = this.#isEmpty;
    this.#isEmpty &&= items.length === 0;
    if (this.#form !== 'yaml')
      return start + items.map((item, i) => `${isFirst && i === 0 ? '' : ','}\n${this.#formatItem(item)}`).join('');
    return start + (items.length === 0 ? '' : (await formatYaml(items)).replace(/^(?=.)/gm, '  '));
  }

  /** Formats the end of the object. `tail`: the fields after the list. */
  async formatEnd(tail: object = {}): Promise<string> {
    switch (this.#form) {
      case 'yaml':
        return `${this.#isEmpty ? '  []\n' : ''}${await yamlFields(tail)}`;
      case 'line-per-item':
        return `\n]${jsonFields(tail)
          .map((field) => `, ${field}`)
          .join('')}}\n`;
      case 'line-per-field':
      default:
        return `${this.#isEmpty ? '' : '\n  '}]${jsonFields(tail)
          .map((field) => `,\n  ${field}`)
          .join('')}\n}\n`;
    }
  }

  async #formatStart(head: object): Promise<string> {
    if (this.#form === 'yaml') return `${await yamlFields(head)}${this.#name}:\n`;
    const start = [...jsonFields(head), `${jsonText(this.#name)}: [`];
    return this.#form === 'line-per-item' ? `{${start.join(', ')}` : `{\n  ${start.join(',\n  ')}`;
  }

  #formatItem(item: unknown): string {
    if (this.#form === 'line-per-item') return jsonText(item);
    return jsonText(item, 2).replace(/^/gm, '    ');
  }
}

/** `head` and `tail` contain only numbers, strings and booleans, which fit on one line each. */
function jsonFields(object: object): string[] {
  return Object.entries(object).map(([name, value]) => `${jsonText(name)}: ${jsonText(value)}`);
}

async function yamlFields(object: object): Promise<string> {
  return Object.keys(object).length === 0 ? '' : await formatYaml(object);
}
