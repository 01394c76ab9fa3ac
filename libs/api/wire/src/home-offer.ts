/** The home to which a region forwards a call that it has refused, if the next attempt names it. Otherwise undefined. */
export function homeOfferedBy(reason: string | null, metadata: Readonly<Record<string, string>>): string | undefined {
  return reason === 'NOT_HOME' && metadata['forwards'] === 'true' ? metadata['home'] : undefined;
}
