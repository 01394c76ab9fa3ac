import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';

/** `env-cli mirror delete NAME --dry-run`. */
export async function previewDeletion(invocation: Invocation, name: string, abandon: boolean): Promise<void> {
  const { mirrors } = await withClient(invocation, (client) => client.mirrors.list());
  const mirror = mirrors.find((each) => each.name === name);
  if (mirror === undefined)
    throw new CliError(
      exitCodes.notFound,
      `you can see no mirror ${oneLine(name)}. To list the mirrors, run 'env-cli mirror list'.`,
    );
  const deletesData = !abandon && mirror.withdrawal !== 'leave';
  if (await printAsData(invocation, { dryRun: true, name, deletesData })) return;
  const loss = `the mirror ${name}, and ${deletesData ? 'its data' : 'leave its data'} at the target`;
  await printMessage(
    invocation.io,
    `This would delete ${loss}. Nothing was changed. A dry run does not check your right to delete.`,
  );
}
