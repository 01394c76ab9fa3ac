import { textLinesOf } from './text-file.ts';

/** Returns the format of a file without a known ending. Each valid dotenv file is dotenv. */
export function assumedFormat(file: string): 'dotenv' | 'json' | 'yaml' {
  if (/^\s*(?:\{|\[\s*[{"\]])/.test(file)) return 'json';
  if (/^\s*\/[/*]/.test(file) && /^\{/m.test(file)) return 'json';
  // Other lines with a colon can also be properties or a table.
  if (!/^(?:apiVersion|services):/m.test(file)) return 'dotenv';
  for (const { text } of textLinesOf(file)) {
    if (!/^\s*(?:#|$)/.test(text)) return /^(?:---|[\w-]+:)/.test(text) ? 'yaml' : 'dotenv';
  }
  return 'dotenv';
}
