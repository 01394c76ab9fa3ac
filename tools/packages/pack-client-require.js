// In an ES module that esbuild has bundled, CommonJS code such as @grpc/grpc-js finds the modules of Node.js only through a global
// `require`. This file provides one while the SDK loads. Outside of a bundle it does nothing.
import { createRequire } from 'node:module';

const isNeeded = typeof require === 'function' && !('require' in globalThis);
if (isNeeded) globalThis.require = createRequire(process.execPath);

export function withdrawRequire() {
  if (isNeeded) delete globalThis.require;
}
