/** The words with which advice names the options of the reader. These are those of the command line. */
const commandWords = {
  addFormat: 'add --format',
  addFlatten: 'add --nested flatten',
  addJson: 'add --nested json',
  addSelect: 'Add --select with',
  removeSelect: 'Remove --select',
  select: '--select',
  resolveReferences: '--resolve-references',
  bySetting: "with 'env-cli set ENVIRONMENT NAME=-'",
};

type Phrase = keyof typeof commandWords;

export type OptionWords = Readonly<Record<Phrase, string>>;

export type StructureOption = 'nested' | 'select';

const optionsOfPhrases: Partial<Record<Phrase, StructureOption>> = {
  addFlatten: 'nested',
  addJson: 'nested',
  addSelect: 'select',
  removeSelect: 'select',
  select: 'select',
};

export type Say = (phrase: Phrase) => string;

/** Text for a person. If it names an option, it is a function, because each program has its own words for that. */
export type Wording = string | ((say: Say) => string);

export function textIn(wording: Wording, say: Say = (phrase) => commandWords[phrase]): string {
  return typeof wording === 'string' ? wording : wording(say);
}

/** The text in the words of a program, and the options that it names. */
export function worded(
  wording: Wording,
  words: OptionWords = commandWords,
): { readonly problem: string; readonly options?: readonly StructureOption[] } {
  const options = new Set<StructureOption>();
  const problem = textIn(wording, (phrase) => {
    const option = optionsOfPhrases[phrase];
    if (option !== undefined) options.add(option);
    return words[phrase];
  });
  return options.size === 0 ? { problem } : { problem, options: [...options] };
}
