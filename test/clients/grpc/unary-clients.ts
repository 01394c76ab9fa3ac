import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { type DescMethod, fromBinary, fromJson, type JsonObject, toBinary, toJson } from '@bufbuild/protobuf';

const run = promisify(execFile);

export interface UnaryCall {
  readonly method: DescMethod;
  readonly request: JsonObject;
}

export interface UnaryResult {
  readonly code: number;
  readonly message: string;
  readonly details: readonly unknown[];
  /** Empty after an error. */
  readonly response: JsonObject;
}

/** Makes the calls in their order. */
export type UnaryClient = (address: string, calls: readonly UnaryCall[]) => Promise<readonly UnaryResult[]>;

const nameOf = ({ parent, name }: DescMethod): string => `${parent.typeName}/${name}`;

/** A program that reads calls and prints results as JSON, with messages in Base64. Its last argument is the address. */
export function programClient(program: string, ...args: readonly string[]): UnaryClient {
  return async (address, calls) => {
    const running = run(program, [...args, address]);
    const encoded = calls.map(({ method, request }) => ({
      path: `/${nameOf(method)}`,
      request: Buffer.from(toBinary(method.input, fromJson(method.input, request))).toString('base64'),
    }));
    running.child.stdin!.end(JSON.stringify(encoded));
    const results = JSON.parse((await running).stdout) as readonly (Omit<UnaryResult, 'response'> & { response: string })[];
    return results.map(({ code, message, details, response }, i) => {
      const { output } = calls[i]!.method;
      return {
        code,
        message,
        details,
        response: toJson(output, fromBinary(output, Buffer.from(response, 'base64'))) as JsonObject,
      };
    });
  };
}

export function grpcurlClient(program: string): UnaryClient {
  return async (address, calls) => {
    const results: UnaryResult[] = [];
    for (const { method, request } of calls) {
      const args = ['-plaintext', '-format-error', '-max-time', '60', '-d', JSON.stringify(request), address, nameOf(method)];
      const result = await run(program, args).then(
        ({ stdout }) => ({ code: 0, message: '', details: [], response: JSON.parse(stdout) as JsonObject }),
        ({ stderr }: { stderr: string }) => ({ ...(JSON.parse(stderr) as UnaryResult), response: {} }),
      );
      results.push(result);
    }
    return results;
  };
}
