/** A browser reads the content some time after the click. */
const urlLifetimeMs = 10_000;

export function saveFile(name: string, text: string): void {
  // With a type of text, a browser would add `.txt` to the name.
  const href = URL.createObjectURL(new Blob([text], { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), urlLifetimeMs);
}
