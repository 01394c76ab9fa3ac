import { publicChoiceOf } from './definition.ts';
import type { PromotedVariable, PromotionStep } from './promotion.ts';

type Written = PromotedVariable & { readonly expireTime?: unknown };

/** A value always names its type, also the lack of one, because the target would otherwise keep its own. */
type PromotedUpdate<Variable extends Written> = {
  readonly name: string;
  readonly comment: string;
  readonly secret?: true;
  readonly noGuess?: true;
  readonly expireTime?: NonNullable<Variable['expireTime']>;
} & ({ readonly template: string } | { readonly value: string; readonly type: Variable['type'] });

/** The changes of the target. `reveal` reads a variable of the source whose definition is masked. */
export async function promotionWrite<Variable extends Written>(
  steps: readonly PromotionStep<Variable>[],
  reveal: (masked: Variable) => Promise<Variable>,
): Promise<{ readonly unset: string[]; readonly set: PromotedUpdate<Variable>[] }> {
  const updates = steps
    .filter((step) => step.kind === 'set')
    .map(async ({ name, variable }): Promise<PromotedUpdate<Variable>> => {
      const { template, type, comment, expireTime } = variable;
      const definition = definitionOf(variable) ?? definitionOf(await reveal(variable))!;
      return {
        name,
        comment,
        ...(template ? { template: definition } : { value: definition, type }),
        ...((template ?? variable).secret && { secret: true }),
        ...publicChoiceOf({ ...variable, name }),
        ...(expireTime ? { expireTime } : {}),
      };
    });
  return { unset: steps.filter(({ kind }) => kind === 'delete').map(({ name }) => name), set: await Promise.all(updates) };
}

function definitionOf({ template, value }: PromotedVariable): string | null | undefined {
  return template ? template.text : value;
}
