/** What a store can do besides holding values. */
export type StoreFeature = 'compare-and-set' | 'secrets' | 'undelete' | 'versions';

export const storeFeatures: readonly StoreFeature[] = ['compare-and-set', 'secrets', 'undelete', 'versions'];

/** The properties of a kind of store, for the choice between stores. */
export interface StoreFacts {
  readonly features: readonly StoreFeature[];
  /** Maximum size of one value in bytes; null if only the total is limited. */
  readonly valueBytesMax: number | null;
  /** Maximum size of all names and values of an environment in bytes; null if only single values are limited. */
  readonly totalBytesMax: number | null;
  readonly acceptsEmptyValues: boolean;
  /** The form of the names of regions, if a mirror can choose the region of the store. Null: the members do not know the region. */
  readonly regionNames: RegExp | null;
  /** What readers can notice when an object gets or loses its stamp, such as a new version, as a sentence. Absent: only other tags. */
  readonly stampEffect?: string;
}
