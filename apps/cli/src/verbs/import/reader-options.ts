import { type Command, Option } from 'commander';

const formats = ['dotenv', 'json', 'yaml', 'env-file', 'properties', 'systemd', 'compose-env', 'vercel'];

/** Adds the options that the errors of the file readers propose. Each verb that reads a file of variables needs them. */
export function addReaderOptions(command: Command, ...otherFormats: readonly string[]): Command {
  const formatText = 'format of the file (default: from the file name extension)';
  const nestedText = 'in JSON or YAML, turn lists and objects into names such as A__B, or keep them as JSON';
  return command
    .addOption(new Option('--format <format>', formatText).choices([...formats, ...otherFormats]))
    .addOption(new Option('--nested <mode>', nestedText).choices(['flatten', 'json']))
    .option(
      '--select <part>',
      'read only this service of Compose, these Kubernetes objects (NAME, NAMESPACE/NAME or NAMESPACE/), or this folder of AWS or Consul',
    );
}
