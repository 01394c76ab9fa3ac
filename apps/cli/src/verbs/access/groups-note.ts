/** Whether the subject is one identity of an issuer, which can be in groups. */
function canBeInGroups(subject: string): boolean {
  return /^(?!group:|service:|spiffe:)[a-z][a-z0-9-]*:/.test(subject) && !subject.endsWith('*');
}

/** A sentence for statements about the rights of another identity, with a space before it. Empty if groups cannot matter. */
export function groupsNote(subject: string): string {
  return canBeInGroups(subject) ? ' Grants to groups were not checked, because only the issuer knows who is in a group.' : '';
}
