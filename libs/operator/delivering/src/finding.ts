/** A condition without its type and time. The message contains names, never values. */
export interface Finding {
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
}

export function holds(reason: string, message: string): Finding {
  return { status: 'True', reason, message };
}

export function fails(reason: string, message: string): Finding {
  return { status: 'False', reason, message };
}

export function unknown(reason: string, message: string): Finding {
  return { status: 'Unknown', reason, message };
}

const namesMax = 10;

/** Names for a message. */
export function listed(names: readonly string[]): string {
  return names.slice(0, namesMax).join(', ') + (names.length > namesMax ? ` and ${names.length - namesMax} more` : '');
}
