/** A name, and then more than the padding of base64. */
const assignment = /^\s*(?:export\s+)?[A-Za-z_][\w.-]*\s*=(?!=*\s*$)/;

/** Whether pasted text is one value, and not the lines of a file. As a file, a value could become the name of a variable. */
export function isOneValue(text: string): boolean {
  const trimmed = text.trim();
  if (trimmed === '' || trimmed.startsWith('{') || assignment.test(trimmed)) return false;
  return trimmed.startsWith('-----BEGIN ') || !trimmed.includes('\n') || /^[\w+/\r\n-]+={0,2}$/.test(trimmed);
}
