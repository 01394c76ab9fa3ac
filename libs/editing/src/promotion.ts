export interface PromotedVariable {
  /** Null or absent for a masked secret. */
  readonly value?: string | null | undefined;
  readonly secret: boolean;
  readonly type: unknown;
  readonly comment: string;
}

export interface PromotionStates<Variable> {
  readonly source: ReadonlyMap<string, Variable>;
  readonly target: ReadonlyMap<string, Variable>;
  /** The source at the last promotion. If it is empty, only missing variables are added. */
  readonly earlier: ReadonlyMap<string, Variable>;
}

/** `own` and `secret` leave the target as it is, and name the reason. */
export type PromotionStep<Variable> = { readonly name: string } & (
  { readonly kind: 'set'; readonly variable: Variable } | { readonly kind: 'delete' | 'own' | 'secret' }
);

/** Repeats the changes of the source in the target, for each variable that the target has not changed itself. */
export function planPromotion<Variable extends PromotedVariable>({
  source,
  target,
  earlier,
}: PromotionStates<Variable>): PromotionStep<Variable>[] {
  return [...new Set([...source.keys(), ...earlier.keys()])].toSorted().flatMap((name): PromotionStep<Variable>[] => {
    const [from, to, before] = [source.get(name), target.get(name), earlier.get(name)];
    if (from === undefined && to === undefined) return [];
    if (from?.secret || to?.secret) return from?.secret && to?.secret ? [] : [{ name, kind: 'secret' }];
    if (to?.value !== from?.value && (before?.secret || to?.value !== before?.value)) return [{ name, kind: 'own' }];
    if (from === undefined) return [{ name, kind: 'delete' }];
    const merged = (property: 'type' | 'comment') => ({
      [property]: (to === undefined || to[property] === before?.[property] ? from : to)[property],
    });
    return setIfDifferent(name, { ...from, ...merged('type'), ...merged('comment') }, to);
  });
}

/** Makes the named variables equal to the source, also secrets and own values. A secret of the target stays marked. */
export function planSelection<Variable extends PromotedVariable>(
  { source, target }: Omit<PromotionStates<Variable>, 'earlier'>,
  names: readonly string[],
): PromotionStep<Variable>[] {
  return [...new Set(names)].toSorted().flatMap((name): PromotionStep<Variable>[] => {
    const [from, to] = [source.get(name), target.get(name)];
    if (from === undefined) return to === undefined ? [] : [{ name, kind: 'delete' }];
    return setIfDifferent(name, { ...from, secret: from.secret || to?.secret === true }, to);
  });
}

function setIfDifferent<Variable extends PromotedVariable>(
  name: string,
  variable: Variable,
  present: Variable | undefined,
): PromotionStep<Variable>[] {
  const isEqual =
    !variable.secret && (['value', 'type', 'comment'] as const).every((property) => variable[property] === present?.[property]);
  return isEqual ? [] : [{ name, kind: 'set', variable }];
}
