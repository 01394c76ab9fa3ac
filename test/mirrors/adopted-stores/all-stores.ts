/** Checks stores at the same time, and names each one that fails. */
export async function inAllStores<Store extends { readonly name: string }>(
  stores: readonly Store[],
  check: (store: Store) => Promise<void>,
): Promise<void> {
  const failures: string[] = [];
  await Promise.all(stores.map((store) => check(store).catch((error) => failures.push(`${store.name}: ${String(error)}`))));
  if (failures.length > 0) throw new Error(failures.join('\n\n'));
}
