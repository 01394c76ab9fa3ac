/** `mirror` is `NAMESPACE/NAME`, as a change of the access rules reports it. */
export function formatStoppedMirror(mirror: string): string {
  const next = 'To continue, another user can run env-cli mirror update NAME --own';
  return `Mirror ${mirror} delivers nothing, because its owner lacks a right. ${next}.`;
}
