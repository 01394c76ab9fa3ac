/** Sorts environments so that each follows those of its dependents that are among them. The order within a cycle is arbitrary. */
export function deletionOrder(dependentsByName: ReadonlyMap<string, readonly string[]>): string[] {
  const [seen, order]: [Set<string>, string[]] = [new Set(), []];
  const visit = (name: string): void => {
    if (seen.has(name) || !dependentsByName.has(name)) return;
    seen.add(name);
    for (const dependent of dependentsByName.get(name)!) visit(dependent);
    order.push(name);
  };
  for (const name of dependentsByName.keys()) visit(name);
  return order;
}
