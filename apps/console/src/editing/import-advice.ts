/** The readers of files give advice for the command line. These are the same steps with the fields of the dialog. */
const translations: readonly (readonly [RegExp, string])[] = [
  [
    /To replace them with their values, add --resolve-references\. To keep them as links, add --templates\./,
    'Choose under “References” what they mean.',
  ],
  [/ with 'env-cli set ENVIRONMENT NAME=-'/, ' in its cell'],
  [/\badd --format /g, 'choose the format '],
  [/\badd --nested (\w+)/g, 'choose $1 under “Lists and objects”'],
  [/\bAdd --select with /, 'Under “Part of the file”, enter '],
  [/\bRemove --select/, 'Clear “Part of the file”'],
  [/(?<!ENVIRONMENT )--select\b/g, '“Part of the file”'],
  [/--templates\b/g, '“Link them” under “References”'],
  [/--resolve-references\b/g, '“Replace them” under “References”'],
];

export function inDialogWords(message: string): string {
  return translations.reduce((text, [advice, words]) => text.replace(advice, words), message);
}

/** Whether the words of the dialog for this message name the field of an option. */
export function namesOption(message: string, option: 'nested' | 'select'): boolean {
  return message.includes(`--${option}`);
}
