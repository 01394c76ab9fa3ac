export interface SeenObject {
  /** Null if the object has no readable value. */
  readonly value: string | null;
  /** Identifies the versions of the object. */
  readonly versions: unknown;
  /** The type, description, tags and all else that a change of the value must keep. */
  readonly properties: object;
}

/** A store, as the programs of a team use it through the vendor's SDK. */
export interface VendorStore {
  /** The flags that name the store. */
  readonly flags: string;
  /** Creates an object with the description and tags of the team. `fields` are added to the request of the SDK. */
  add(key: string, value: string, fields?: object): Promise<unknown>;
  /** Writes a value as a deployment pipeline does. */
  put(key: string, value: string): Promise<unknown>;
  /** Makes one attempt. */
  read(key: string): Promise<string | undefined>;
  /** All objects by their keys. */
  inspect(): Promise<Record<string, SeenObject>>;
}

export const teamTags = { team: 'shop' };
export const teamNote = 'Ask the shop team';
