/** The bundle of the console contains only the value of this export. The texts of all reasons would be 7 KB of its download. */
import { type Reason, reasonTable as fullTable } from './reasons.ts';

type Remedies = { readonly [Name in Reason]: Pick<(typeof fullTable)[Name], 'remedy'> };

function remedies(): Remedies {
  return Object.fromEntries(Object.entries(fullTable).map(([reason, { remedy }]) => [reason, { remedy }])) as Remedies;
}

// Other bundles reach this module through the steps of an adoption. With the annotation, they omit it.
export const reasonTable: Remedies = /* @__PURE__ */ remedies();
