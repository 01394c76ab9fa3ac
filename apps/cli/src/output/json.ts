import { escapeHidden } from '@env-cli/support';

/** `JSON.stringify` for all output of the program. */
export function jsonText(value: unknown, indent = 0): string {
  return escapeHidden(JSON.stringify(value, null, indent));
}

/** Formats a value as indented JSON with a final newline. */
export function formatJson(value: unknown): string {
  return `${jsonText(value, 2)}\n`;
}

/** Formats a value as one line of JSON, for streams. */
export function formatJsonLine(value: unknown): string {
  return `${jsonText(value)}\n`;
}
