import type { Condition, Mirror, MirrorPreview, Operation, Schema } from '@env-cli/client';

import type { EnvironmentManifest, MirrorManifest, SchemaManifest } from '../../manifest-format/manifest.ts';
import type { WaitFlags } from '../../writing/mirror-wait.ts';

/** A line of a plan. It has no value of any variable, because the output of `sops -d` does not show which ones were encrypted. */
export interface PlanItem {
  readonly kind: 'Environment' | 'Mirror' | 'Schema';
  readonly name: string;
  /** A variable, `label KEY`, `link parents`, `link grant SCOPE` or a field. Empty for the whole object. */
  readonly key: string;
  /** `unknown`: the caller has no right to compare the secret. `temporary`: the value can return to another one, and stays as it is. */
  readonly action: 'create' | 'update' | 'delete' | 'unknown' | 'temporary';
  readonly note: string;
}

export type Difference = Pick<PlanItem, 'key' | 'action' | 'note'>;

/** A consequence of a plan that is no difference from the files. `violation`: the present content violates a changed schema. */
export interface Effect extends Omit<PlanItem, 'action'> {
  readonly action: 'follow' | 'freeze' | 'violation' | 'unchecked';
}

export interface SchemaStep {
  readonly manifest: SchemaManifest;
  readonly items: readonly PlanItem[];
  readonly effects: readonly Effect[];
  /** The schema as the plan saw it. */
  readonly current: Schema | null;
}

/** The change of one environment. It is never divided among writes. */
export interface EnvironmentStep {
  /** Null if the environment is pruned. */
  readonly manifest: EnvironmentManifest | null;
  readonly items: readonly PlanItem[];
  readonly operations: readonly Operation[];
  /** Holds while the environment is as the plan saw it. */
  readonly condition: Extract<Condition, { kind: 'at-revision' }>;
}

export interface MirrorStep {
  readonly manifest: MirrorManifest;
  readonly items: readonly PlanItem[];
  /** The mirror as the plan saw it. */
  readonly current: Mirror | null;
  readonly preview: MirrorPreview;
}

/** Contains only the objects that differ. */
/** An item with the action `temporary`. It is a difference only if it is certain: at a copy, each early expiry can be a return. */
export interface Doubt {
  readonly item: PlanItem;
  readonly isCertain: boolean;
}

export interface Plan {
  readonly schemas: readonly SchemaStep[];
  readonly environments: readonly EnvironmentStep[];
  readonly mirrors: readonly MirrorStep[];
  /** The declared variables that can return to another value, although no write would change them. */
  readonly doubts: readonly Doubt[];
  /** Sentences about empty values and placeholders that do not stop the plan. */
  readonly warnings: readonly string[];
  /** Number of secrets that the plan leaves alone, although they can differ from their manifests. */
  readonly keptCount: number;
  /** Why the delete brake or the loss of a secret stops the plan, or null. */
  readonly brake: string | null;
}

export interface PlanFlags {
  readonly set?: string;
  readonly prune?: boolean;
  /** Allows several writes for environments that do not fit into one. */
  readonly split?: boolean;
  /** In percent. */
  readonly deleteBrake?: number;
  /** Lets empty values and placeholders replace secrets. */
  readonly allowEmpty?: boolean;
}

export interface WriteFlags extends WaitFlags, Pick<PlanFlags, 'split'> {
  readonly reason?: string;
}

export function itemsOf({ schemas, environments, mirrors, doubts }: Plan): readonly PlanItem[] {
  const temporary = doubts.filter(({ isCertain }) => isCertain).map(({ item }) => item);
  return [...schemas, ...environments, { items: temporary }, ...mirrors].flatMap(({ items }) => items);
}
