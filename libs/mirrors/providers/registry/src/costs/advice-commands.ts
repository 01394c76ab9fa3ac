import { isFolderScope } from '@env-cli/mirroring';
import { optionOf, type MirrorProvider, type TargetDefinition } from '@env-cli/provider-common';
import { durationText, shellWord } from '@env-cli/support';

import { mirrorProviders } from '../providers.ts';
import type { AdvisedMirror, AdvisedStore } from './advice-store.ts';

/** Number of names that are tried for a new mirror or its prefix. */
const candidatesMax = 9;
/** A name has at most 64 bytes. */
const stemLengthMax = 56;

/** A command line. It always names the namespace, because the context of the reader can have another default. */
export function commandOf({ namespace }: AdvisedStore, ...words: readonly string[]): string {
  return ['env-cli', ...words, '-n', namespace].map(shellWord).join(' ');
}

/** Waits for the end of a change. The rate limit of a store can stretch it to many minutes. */
export function waitCommandOf(store: AdvisedStore, name: string): string {
  return commandOf(store, 'mirror', 'wait', name, '--timeout', '1h');
}

export function providerOf({ provider }: TargetDefinition): MirrorProvider {
  return Object.values(mirrorProviders).find(({ name }) => name === provider)!;
}

/** The flags that name a target with all of its options. */
export function targetWordsOf(target: TargetDefinition): readonly string[] {
  const { flag, options } = providerOf(target);
  const words = options.flatMap(({ key, flag: usage, argument }) => {
    const [name = ''] = usage.split(' ');
    if (key === null) return target.layout === 'blob' ? [name, 'blob'] : [];
    // An empty prefix would select the default of the member.
    const value = optionOf(target)(key) || (key === 'prefix' ? '/' : '');
    if (value === '') return [];
    return usage.includes('<') ? [name, argument === 'duration' ? durationText(Number(value)) : value] : [name];
  });
  return [flag, ...words];
}

/** Creates a mirror with the selection and the policies of another one, and waits for its deliveries. */
export function creationCommandsOf(store: AdvisedStore, mirror: AdvisedMirror, target: TargetDefinition): readonly string[] {
  const { name, prefix, isExact, selector, onDrift, deleteShareMaxPercent, regions, variables, scanIntervalMs } = mirror;
  const isScope = isExact === true || isFolderScope(prefix);
  const policies = {
    '--scope': isScope ? prefix || '/' : '',
    '--prefix': isScope ? '' : prefix,
    '--selector': selector,
    '--variables': variables ?? '',
    '--drift': onDrift === 'overwrite' ? '' : onDrift,
    '--delete-brake': deleteShareMaxPercent === 50 ? '' : String(deleteShareMaxPercent),
    '--scan-interval': scanIntervalMs === undefined ? '' : durationText(scanIntervalMs),
  };
  const words = Object.entries(policies).flatMap((pair) => (pair[1] === '' ? [] : pair));
  return [
    commandOf(
      store,
      'mirror',
      'create',
      name,
      ...targetWordsOf(target),
      ...words,
      ...(isScope ? [] : ['--yes']),
      ...(regions ? [`--${regions}`] : []),
    ),
    waitCommandOf(store, name),
  ];
}

/** `word`, `word2`, `word3` and so on. */
export function candidatesOf(word: string): readonly string[] {
  return Array.from({ length: candidatesMax }, (_, at) => (at === 0 ? word : `${word}${at + 1}`));
}

/** A name for a second mirror; undefined if none is free. */
export function freeNameOf(store: AdvisedStore, { name }: AdvisedMirror, suffix: string): string | undefined {
  return candidatesOf(`${name.slice(0, stemLengthMax)}-${suffix}`).find(store.isNameFree);
}
