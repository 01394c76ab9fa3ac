import { Random } from '../../../libs/consensus/simulation/src/random.ts';

export const regions = ['eu', 'us'];
/** Each region has a store of its own. The mirrors to `both` follow the home. */
export const storeNames = [...regions, 'both'];
/** `pay/` is placed. Each region has its own `own/a`. */
export const environments = ['pay/a', 'pay/b', 'own/a'];
const variables = ['A', 'B', 'C'];

/** The value of the objects that are older than all mirrors. */
export const originalValue = 'old';

const stepCount = 25;

/**
 * The steps of a seed, as lines for `MirrorWorld.play`. No line depends on the success of another one, so a sequence stays valid
 * if lines are removed. Every third seed has no moves, cuts or restores.
 */
export function sequenceOf(seed: number): string[] {
  const random = new Random(seed);
  const any = (words: string): string => random.pick(words.split(' '));
  const stores = any('eu eu us both both eu,us eu,us,both').split(',');
  const used = random.pick([environments, ['pay/a'], ['pay/b'], ['own/a']]);
  const region = (): string => random.pick(regions);
  const environment = (): string => `${region()} ${random.pick(used)}`;
  const variable = (): string => `${environment()} ${random.pick(variables)}`;
  let importCount = 0;
  // Removals use up the objects of the beginning.
  const imported = (): string => {
    const place = `${random.pick(used)} V${++importCount}`;
    return [...stores.map((store) => `object ${store} ${place}`), `set ${region()} ${place} ${originalValue}`].join('; ');
  };
  const mirror = (store = random.pick(stores)): string => `${store === 'both' ? region() : store} ${store}`;
  const settings = (): string =>
    ['copies', 'narrow', 'selector', 'report', 'leave', 'renamed']
      .filter((word) => random.chance(word === 'copies' ? 0.6 : 0.2))
      .join(',');

  const ordinary: readonly (readonly [weight: number, line: () => string])[] = [
    [2, imported],
    [4, () => `set ${variable()} ${originalValue}`],
    [3, () => `set ${variable()} new${random.below(100)}`],
    [3, () => `unset ${variable()}`],
    [1, () => `delete ${environment()}`],
    [2, () => `label ${environment()} ${any('on off')}`],
    [4, () => `create ${mirror()} ${settings()}`],
    [2, () => `update ${mirror()} ${settings()}`],
    [2, () => `end ${mirror()} ${any('delete delete abandon release')}`],
    [3, () => `${any('pause resume resume')} ${mirror()}`],
    [1, () => `settle; unset ${variable()}; wait ${any('2 50 100')}; ${any('compact elect')} ${region()}; settle`],
    [
      1,
      () =>
        `settle; set ${variable()} ${originalValue}; wait ${any('2 50 100')}; end ${mirror()} ${any('delete abandon release')}; settle`,
    ],
    [2, () => `settle; lose-tags ${random.pick(stores)}; unset ${variable()}; set ${variable()} new${random.below(100)}; settle`],
    [1, () => `settle; disable ${random.pick(stores)} ${random.pick(used)} ${random.pick(variables)}`],
    [2, () => `compact ${region()}`],
    [2, () => `elect ${region()}`],
    [1, () => `drop-origins ${random.pick(stores)}`],
  ];
  const disruptive: typeof ordinary = [
    [2, () => `settle; cut; ${imported()}; wait 1000; force ${region()}; settle`],
    [2, () => `backup eu; backup us; ${imported()}; wait 1000; restore ${region()}`],
    [2, () => `backup eu; set eu ${random.pick(used)} ${random.pick(variables)} lost${random.below(100)}; settle; restore eu`],
    [2, () => `backup ${region()}`],
    [2, () => `restore ${region()}`],
    [3, () => `${any('move move force')} ${region()}`],
    [2, () => `copies ${any('none all all')}`],
    [3, () => (random.chance(0.9) ? 'cut' : 'unplace')],
  ];
  // Each seed omits some kinds of steps and favours others, which makes rare combinations frequent.
  const choices = [...ordinary, ...(seed % 3 === 0 ? [] : disruptive)].flatMap(([weight, line]) =>
    Array.from({ length: weight * random.pick([0, 1, 1, 3]) }, () => line),
  );

  const lines = stores.filter(() => random.chance(0.4)).map((store) => `lists-late ${store}`);
  const places = used.flatMap((name) => variables.map((each) => `${name} ${each}`));
  for (const store of stores)
    for (const place of places.filter(() => random.chance(0.7)))
      lines.push(`object ${store} ${place} ${random.chance(0.1) ? any('rotated tagged') : ''}`);
  for (const place of places.filter(() => random.chance(0.4))) lines.push(`set ${region()} ${place} ${originalValue}`);
  for (const store of stores)
    for (const name of store === 'both' ? regions : [store]) lines.push(`create ${name} ${store} ${settings()}`);
  for (let count = 0; count < stepCount; count++) {
    lines.push(...random.pick(choices)().split('; '));
    if (random.chance(0.6)) lines.push(random.chance(0.25) ? 'settle' : `wait ${any('50 100 150 250 1000 3000')}`);
  }
  return lines.map((line) => line.trim());
}
