import type { ChildProcess, SendHandle, Serializable } from 'node:child_process';
import { once } from 'node:events';

import type { ParentChannel } from '../output/io.ts';

/** Maximum wait for the last messages of a command, in milliseconds. A process that it has left can keep its channel open. */
const lastMessagesMsMax = 1000;

/**
 * Connects the IPC channel of a command to that of this process, which a parent such as pm2 has opened. Resolves when the command has
 * ended and the parent has its messages. Node.js keeps the messages of the parent while no command listens.
 *
 * `isLast`: no other command follows, so the parent's channel ends with that of the command.
 */
export async function relayMessages(parent: ParentChannel, command: ChildProcess, isLast: boolean): Promise<void> {
  let delivered: Promise<void> = Promise.resolve();
  const toCommand = (message: unknown, handle: unknown): void => void pass(command, message, handle);
  const disconnectCommand = (): void => void (command.connected && command.disconnect());
  parent.on('message', toCommand).on('disconnect', disconnectCommand);
  if (!parent.connected) disconnectCommand();
  command.on('message', (message, handle) => void (delivered = pass(parent, message, handle)));
  const drain = async (): Promise<void> => {
    await new Promise((resolve) => command.once('disconnect', resolve));
    parent.off('message', toCommand);
    await delivered;
    if (isLast && parent.connected) parent.disconnect?.();
  };
  const drained = drain();
  await new Promise((resolve) => command.once('exit', resolve).once('error', resolve));
  parent.off('message', toCommand).off('disconnect', disconnectCommand);
  await Promise.race([drained, once(AbortSignal.timeout(lastMessagesMsMax), 'abort')]);
}

/** A receiver that has ended is no error. */
function pass(receiver: ParentChannel | ChildProcess, message: unknown, handle: unknown): Promise<void> {
  return new Promise((resolve) => {
    receiver.send!(message as Serializable, handle as SendHandle, {}, () => {
      // Node.js closes a connection that it has sent, but not a server. This process would then accept some of its clients.
      (handle as { close?: () => void } | undefined)?.close?.();
      resolve();
    });
  });
}
