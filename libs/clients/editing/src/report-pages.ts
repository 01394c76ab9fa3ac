interface UsesPage {
  readonly nextPageToken: string;
  readonly hidden: number;
  readonly isEventual: boolean;
}

interface Dependent {
  readonly variables: readonly unknown[];
  readonly mirrors: readonly unknown[];
}

/** Whether the first pages of `Uses` show the mirrors of all dependents. */
export function showsAllMirrors(pages: readonly UsesPage[], dependents: readonly Dependent[]): boolean {
  return (
    // A dependent that the user cannot read has only a name and a state.
    dependents.every(({ variables, mirrors }) => variables.length + mirrors.length > 0) &&
    pages.every(({ nextPageToken, hidden, isEventual }) => nextPageToken === '' && hidden === 0 && !isEventual)
  );
}

/** The rows of a page of `Check`. A page with only doubts is not clean. */
export function rowsOfCheck<Row>({ findings, doubts }: Readonly<Record<'findings' | 'doubts', readonly Row[]>>): Row[] {
  return [...findings, ...doubts];
}
