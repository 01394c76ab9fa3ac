const shortEscapes: Readonly<Record<string, string>> = { '\\': '\\\\', '\t': '\\t', '\n': '\\n', '\r': '\\r', '\f': '\\f' };

/**
 * A line for `java.util.Properties`. It contains only ASCII, because Java reads a stream as ISO 8859-1 and a resource bundle as UTF-8.
 * The names that the cluster accepts need no escapes.
 */
export function formatProperty(name: string, value: string): string {
  // Without the flag `u`, the pattern matches each half of a surrogate pair, as Java expects.
  const escaped = value.replace(
    /\\|[^ -~]/g,
    (character) => shortEscapes[character] ?? `\\u${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`,
  );
  // Java skips spaces before the value.
  return `${name}=${escaped.startsWith(' ') ? '\\' : ''}${escaped}\n`;
}
