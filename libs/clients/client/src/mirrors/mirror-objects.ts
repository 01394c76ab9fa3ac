/** Number of objects that an environment has at its target: one for each variable, or one JSON object. */
export type MirrorLayout = 'per-variable' | 'blob';

/** How a mirror names and writes the objects of a store. The cluster sets defaults for omitted options. */
export interface ObjectOptions {
  /** Defaults to `per-variable`. Cannot be changed later. */
  readonly layout?: MirrorLayout;
  /** Defaults to the template of the provider, such as `{environment}/{variable}` for AWS. Cannot be changed later. */
  readonly nameTemplate?: string;
  /** How to handle empty values that the store rejects. Defaults to `refuse`. */
  readonly emptyValues?: 'refuse' | 'skip' | 'replace';
  /** The replacement for empty values. */
  readonly emptyReplacement?: string;
  /** How to handle other values and names that the store rejects. Defaults to `refuse`. */
  readonly unfitValues?: 'refuse' | 'skip';
}

/** Options of stores with tags or labels. */
export interface TaggedObjectOptions extends ObjectOptions {
  /**
   * The tags or labels of the objects that the mirror creates, such as `team=shop,tier=1`.
   * An update without this option keeps them, and an empty string removes them.
   */
  readonly tags?: string;
}
