/** The program of the Lambda layer. It is separate from the command line, so that neither loads the code of the other. */
import { exitCodes } from '../../errors/cli-error.ts';
import { failureOf } from '../../errors/failure.ts';
import { extensionOptionsOf } from './extension-options.ts';
import { Extension } from './extension.ts';
import { ExtensionsApi } from './extensions-api.ts';

function log(line: string): void {
  process.stderr.write(`env-cli extension: ${line}\n`);
}

async function run(api: ExtensionsApi): Promise<number> {
  // Lambda Managed Instances refuse an extension that registers for INVOKE.
  const isManaged = process.env['AWS_LAMBDA_INITIALIZATION_TYPE'] === 'lambda-managed-instances';
  const events = isManaged ? (['SHUTDOWN'] as const) : (['INVOKE', 'SHUTDOWN'] as const);
  let extension: Extension;
  try {
    extension = new Extension(extensionOptionsOf(process.env), log);
    // The registration starts the wrapper, so the values must be there before it.
    await extension.start();
  } catch (error) {
    const { message, exitCode } = failureOf(error, {}, new Date());
    log(message);
    await api.register(events);
    await api.failStart(message);
    return exitCode;
  }
  await api.register(events);
  if (isManaged) void extension.refreshForever();
  // Lambda returns the response of the function at once, and freezes this process only after `next`.
  for (let event = await api.next(); event.eventType !== 'SHUTDOWN'; event = await api.next())
    await extension.onInvoke(event.deadlineMs);
  return exitCodes.ok;
}

const address = process.env['AWS_LAMBDA_RUNTIME_API'];
if (address === undefined) log("AWS_LAMBDA_RUNTIME_API is not set. Outside of Lambda, use 'env-cli agent'");
process.exit(address === undefined ? exitCodes.usage : await run(new ExtensionsApi(address)));
