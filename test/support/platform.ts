/** Runs `work` while `process.platform` names another system. The modules of Node.js keep the behaviour of the real one. */
export async function asPlatform<T>(value: NodeJS.Platform, work: () => T | Promise<T>): Promise<T> {
  const real = process.platform;
  Object.defineProperty(process, 'platform', { value });
  try {
    return await work();
  } finally {
    Object.defineProperty(process, 'platform', { value: real });
  }
}
