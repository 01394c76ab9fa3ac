import type { Environment } from '@env-cli/client';

import { type Io, printMessage } from './io.ts';
import { proposedCommand } from './proposed-commands.ts';

type Freezable = Pick<Environment, 'namespace' | 'name' | 'links'>;

function frozenNotice({ namespace, name }: Freezable): string {
  const command = proposedCommand(namespace, 'check', name);
  return `${name} is frozen: it does not follow its sources, so its values can be outdated. To see why, run ${command}.`;
}

export async function noteIfFrozen(io: Io, environment: Freezable): Promise<void> {
  if (environment.links?.frozen) await printMessage(io, frozenNotice(environment));
}

/** Reports once that an environment of a long-running verb is frozen, and once that it follows its sources again. */
export class FrozenNotices {
  readonly #print: (sentence: string) => void;
  readonly #frozen = new Set<string>();

  constructor(print: (sentence: string) => void) {
    this.#print = print;
  }

  update(environment: Freezable): void {
    const { name, links } = environment;
    if (!links?.frozen) {
      if (this.#frozen.delete(name)) this.#print(`${name} is no longer frozen.`);
    } else if (!this.#frozen.has(name)) {
      this.#frozen.add(name);
      this.#print(frozenNotice(environment));
    }
  }

  forget(name: string): void {
    this.#frozen.delete(name);
  }
}
