/** A name, and then more than the padding of base64. */
const assignment = /^\s*(?:export\s+)?([A-Za-z_][\w.-]*)\s*=(?!=*\s*$)/;
/** The usual form of a name. A password or a connection string can also contain `=`, but rarely after such a start. */
const usualName = /^_?[A-Z]+\d{0,4}(?:_[A-Z\d]+)*$/;

/**
 * Whether pasted text is one value, and not the lines of a file. As a file, a value could become the name of a variable.
 * A cell also takes one line with `=` that does not start with a usual name.
 */
export function isOneValue(text: string, { isForCell = false } = {}): boolean {
  const trimmed = text.trim();
  const isLine = !trimmed.includes('\n');
  const name = assignment.exec(trimmed)?.[1];
  if (name !== undefined) return isForCell && isLine && !usualName.test(name);
  if (trimmed === '' || trimmed.startsWith('{') || /^[A-Z]+(?:_[A-Z\d]+)+=$/.test(trimmed)) return false;
  return trimmed.startsWith('-----BEGIN ') || isLine || /^[\w+/\r\n-]+={0,2}$/.test(trimmed);
}
