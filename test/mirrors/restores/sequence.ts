import { Random } from '../../../libs/consensus/simulation/src/random.ts';
import { targetKinds } from './target.ts';

export const environments = ['shop/a', 'shop/b'];
const names = ['A', 'B', 'api.key', 'Jwt__Key'];

/** The steps of a seed, as lines for `RestoreWorld.play`. No line depends on another one, so a sequence stays valid if lines are removed. */
export function restoreSequenceOf(seed: number): string[] {
  const random = new Random(seed);
  const any = (words: string): string => random.pick(words.split(' '));
  const all = Object.keys(targetKinds);
  const mirrors = [...new Set(Array.from({ length: random.between(1, 5) }, () => random.pick(all)))];
  const used = random.pick([environments, environments.slice(0, 1)]);
  const variable = (): string => `${random.pick(used)} ${random.pick(names)}`;
  let count = 0;
  const fresh = (): string => `set ${variable()} v${++count} ${any('secret plain')}`;
  const pause = (): string => `${any('pause pause resume')} ${random.pick(mirrors)}`;
  const wait = (): string => `wait ${any('10 50 100 200 400 1000 2000')}`;
  // Values return in a rollback, or when a flag is switched off again.
  const changes = [
    fresh,
    fresh,
    fresh,
    () => `set ${variable()} ${any('on off')} ${any('secret plain')}`,
    () => `flip ${variable()}`,
  ];
  changes.push(
    () => `unset ${variable()}`,
    random.chance(0.3) ? () => `delete ${random.pick(used)}` : fresh,
    random.chance(0.7) ? pause : fresh,
  );
  const pull = (): string => `pull ${random.pick(mirrors)} ${any('lost all')}`;
  const afterwards = [pull, pull, pull, wait, pause, fresh, () => `unset ${variable()}`];
  const some = (steps: readonly (() => string)[], most: number): string[] =>
    Array.from({ length: random.between(0, most) }, () => [random.pick(steps)(), ...(random.chance(0.7) ? [wait()] : [])]).flat();
  return [
    ...mirrors.map((name) => `mirror ${name}`),
    ...some([fresh], 8),
    ...some(changes, 6),
    ...(random.chance(0.7) ? ['wait 3000'] : []),
    'backup',
    ...some(changes, 16),
    ['restore', ...mirrors.filter(() => random.chance(0.15))].join(' '),
    // A store without the spelling of names relies on the others.
    ...mirrors.filter(() => !mirrors.includes('kebab') && random.chance(0.1)).map((name) => `down ${name}`),
    ...some(afterwards, random.pick([0, 3, 8])),
  ];
}
