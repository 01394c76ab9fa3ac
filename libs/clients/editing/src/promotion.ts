/** A resolved variable, as a read returns it. */
export interface PromotedVariable {
  /** Null or absent for a masked secret. */
  readonly value?: string | null | undefined;
  readonly secret: boolean;
  readonly type: unknown;
  readonly comment: string;
  readonly origin?: string | undefined;
  readonly template?:
    { readonly text?: string | null | undefined; readonly secret: boolean; readonly sources: readonly string[] } | undefined;
}

export interface PromotionStates<Variable> {
  readonly source: ReadonlyMap<string, Variable>;
  readonly target: ReadonlyMap<string, Variable>;
  /** The source at the last promotion. If it is empty, only missing variables are added. */
  readonly earlier: ReadonlyMap<string, Variable>;
  /** The variables with a rule `local` in a schema of the source or the target. */
  readonly local?: ReadonlySet<string>;
  /** Whether both have the same parents. Only then can the target lose an override without losing the variable. */
  readonly sameParents?: boolean;
}

/** For `set`, write the template of the variable if it has one. The kinds after `delete` leave the target as it is, and name the reason. */
export type PromotionStep<Variable> = { readonly name: string } & (
  | { readonly kind: 'set'; readonly variable: Variable }
  | { readonly kind: 'delete' | 'own' | 'secret' | 'local' | 'reference' | 'inherited' }
);

/** Repeats the changes of the source's definition in the target, for each variable that the target has not changed itself. */
export function planPromotion<Variable extends PromotedVariable>(states: PromotionStates<Variable>): PromotionStep<Variable>[] {
  const { source, target, earlier, local, sameParents = false } = states;
  return [...new Set([...source.keys(), ...earlier.keys()])].toSorted().flatMap((name): PromotionStep<Variable>[] => {
    const [from, to, before] = [source.get(name), target.get(name), earlier.get(name)];
    if (!isOwn(from) && !isOwn(to)) return from !== undefined && to === undefined ? [{ name, kind: 'inherited' }] : [];
    if (from?.secret || to?.secret) return from?.secret && to?.secret ? [] : [{ name, kind: 'secret' }];
    if (local?.has(name)) return from !== undefined && to !== undefined ? [] : [{ name, kind: 'local' }];
    if (!isSameDefinition(to, from)) {
      if (before?.secret || !isSameDefinition(to, before)) return [{ name, kind: 'own' }];
      if ([from, to].some((side) => isOwn(side) && side?.template?.sources.length)) return [{ name, kind: 'reference' }];
    }
    if (from === undefined) return [{ name, kind: 'delete' }];
    if (!isOwn(from)) return [{ name, kind: sameParents ? 'delete' : 'inherited' }];
    const merged = (property: 'type' | 'comment') => ({
      [property]: (to === undefined || to[property] === before?.[property] ? from : to)[property],
    });
    return setIfDifferent(name, { ...from, ...(from.template ? {} : merged('type')), ...merged('comment') }, to);
  });
}

/** Gives the named variables the definition of the source, also secrets and own values. A secret of the target stays marked. */
export function planSelection<Variable extends PromotedVariable>(
  { source, target, sameParents = false }: Omit<PromotionStates<Variable>, 'earlier'>,
  names: readonly string[],
): PromotionStep<Variable>[] {
  return [...new Set(names)].toSorted().flatMap((name): PromotionStep<Variable>[] => {
    const [from, to] = [source.get(name), target.get(name)];
    if (from === undefined || !isOwn(from)) {
      if (isSameDefinition(from, to)) return [];
      return [{ name, kind: isOwn(to) && (from === undefined || sameParents) ? 'delete' : 'inherited' }];
    }
    const template = from.template && { ...from.template, secret: from.template.secret || (to?.template ?? to)?.secret === true };
    return setIfDifferent(name, { ...from, secret: from.secret || to?.secret === true, ...(template && { template }) }, to);
  });
}

function isOwn(variable: PromotedVariable | undefined): boolean {
  return variable !== undefined && variable.origin === undefined;
}

function isSameDefinition(one: PromotedVariable | undefined, other: PromotedVariable | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  if (!isOwn(one) || !isOwn(other)) return one.origin === other.origin;
  return one.template || other.template ? one.template?.text === other.template?.text : one.value === other.value;
}

function setIfDifferent<Variable extends PromotedVariable>(
  name: string,
  variable: Variable,
  present: Variable | undefined,
): PromotionStep<Variable>[] {
  const hasSameProperties = (['type', 'comment'] as const).every((property) => variable[property] === present?.[property]);
  return !variable.secret && isSameDefinition(variable, present) && hasSameProperties ? [] : [{ name, kind: 'set', variable }];
}
