import type { OptionWords } from '@env-cli/formats';

/** The readers of files give advice. With these words, it names the fields of the dialog. */
export const dialogWords: OptionWords = {
  addFormat: 'choose the format',
  addFlatten: 'choose flatten under “Lists and objects”',
  addJson: 'choose json under “Lists and objects”',
  addSelect: 'Under “Part of the file”, enter',
  removeSelect: 'Clear “Part of the file”',
  select: '“Part of the file”',
  resolveReferences: '“Replace them” under “References”',
  bySetting: 'in its cell',
};
