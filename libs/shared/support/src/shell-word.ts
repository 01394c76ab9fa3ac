/** Characters that sh, bash, zsh and fish take literally. zsh expands a word that starts with `=`. */
const literalPattern = /^[\w@%+:,./-][\w@%+=:,./-]*$/;

/**
 * Formats text as one argument of a command that a person copies into a shell. Use it for every name, path and address in a
 * proposed command.
 *
 * Messages put a command in single quotes, so an argument gets double quotes if these are enough. Control characters become `?`,
 * because they could end the line or change what the terminal shows.
 */
export function shellWord(text: string): string {
  if (literalPattern.test(text)) return text;
  const shown = text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, '?');
  // Single backslashes stay literal in double quotes, which are the only form that cmd.exe and PowerShell share with sh.
  const fitsDoubleQuotes = !/["“”„$`!]|\\(?:\\|$)/.test(shown);
  if (fitsDoubleQuotes && (!shown.includes("'") || /^[A-Za-z]:\\/.test(shown))) return `"${shown}"`;
  // fish reads a backslash in single quotes as an escape, so it stays outside of them too.
  return `'${shown.replace(/['\\]/g, (character) => `'\\${character}'`)}'`;
}
