/** A comment of a variable has at most 4,096 bytes. */
const commentCharactersMax = 1000;

/** Adds a line that starts with `#`, or a blank one, to the comment of the next variable. */
export function withCommentLine(comment: string, line: string): string {
  // A disabled assignment can contain an old secret, and the lines above it describe that variable.
  if (line === '' || /^#!|^# Created by Vercel CLI|^#[#;]*\s*(?:export\s+)?[\w.-]+\s*=/.test(line)) return '';
  if (comment.length >= commentCharactersMax || !/[\p{L}\p{N}]/u.test(line)) return comment;
  const text = `${comment} ${line.slice(0, 2 * commentCharactersMax).replace(/^#+/, '')}`.replace(/[\s\p{Cc}]+/gu, ' ').trim();
  return text.length > commentCharactersMax ? `${text.slice(0, commentCharactersMax).replace(/\p{Surrogate}/u, '')}…` : text;
}
