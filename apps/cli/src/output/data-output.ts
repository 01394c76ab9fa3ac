import { type Io, printData } from './io.ts';
import { formatJson, formatJsonLine } from './json.ts';

/** Prints a response if the output format is JSON or YAML. Returns whether it did. */
export async function printAsData(invocation: { readonly io: Io; readonly output: string }, value: unknown): Promise<boolean> {
  const text = await formatData(invocation.output, value);
  if (text === null) return false;
  await printData(invocation.io, text);
  return true;
}

/** Formats a value as JSON or YAML. Returns null for any other format. */
export async function formatData(form: string, value: unknown): Promise<string | null> {
  if (form === 'json') return formatJson(value);
  return form === 'yaml' ? await formatYaml(value) : null;
}

/** Formats one value of a stream: as one line of JSON, or as one YAML document. Returns null for any other format. */
export async function formatDataLine(form: string, value: unknown): Promise<string | null> {
  if (form === 'json') return formatJsonLine(value);
  return form === 'yaml' ? `---\n${await formatYaml(value)}` : null;
}

/** Loads the YAML library on first use. */
export async function formatYaml(value: unknown): Promise<string> {
  return (await import('@env-cli/formats/yaml')).writeYaml(value);
}
