import { type Failure, refusal } from '../failure.ts';
import { limits } from '../limits.ts';
import type { Exchange } from './exchange.ts';

/** Returns which of `types` the body has. A form of another site can send none of the types of Connect. */
export function contentTypeOf(exchange: Exchange, types: readonly string[]): string {
  const type = (exchange.header('content-type') ?? '').toLowerCase().replace(/; ?charset=utf-8$/, '');
  if (!types.includes(type))
    throw refusal(
      'REQUEST_UNSUPPORTED',
      `this path does not take the type of the body. Set Content-Type to ${types.join(' or ')}`,
      415,
    );
  if (['content-encoding', 'connect-content-encoding'].some((name) => (exchange.header(name) ?? 'identity') !== 'identity'))
    throw refusal('REQUEST_UNSUPPORTED', 'the body is compressed. Send it without compression', 415);
  return type;
}

/** Reads the body. A large one is read only after `admitLarge` has resolved, and never without it. */
export function readBody(exchange: Exchange, admitLarge?: () => Promise<unknown>): Promise<Buffer> {
  const { request, signal } = exchange;
  const bytesMax = admitLarge === undefined ? limits.smallBodyBytesMax : limits.bodyBytesMax;
  const declaredBytes = Number(exchange.header('content-length') ?? 0);
  if (declaredBytes > bytesMax) return Promise.reject(tooLarge(bytesMax));
  return new Promise((resolve, reject) => {
    // One buffer, because a list of many tiny parts would need far more memory than their bytes.
    let body = Buffer.alloc(0);
    let length = 0;
    let admitting: Promise<void> | undefined;
    const stop = (): void => {
      clearTimeout(timer);
      request.off('data', receive).off('end', complete).off('close', abandon).resume();
    };
    const fail = (error: unknown): void => {
      stop();
      reject(error);
    };
    const append = (part: Buffer): void => {
      if (length + part.length > body.length) {
        const size = Math.max(declaredBytes, length + part.length, Math.min(2 * length, bytesMax));
        exchange.reserve(size - body.length);
        body = Buffer.concat([body], size);
      }
      length += part.copy(body, length);
    };
    const receive = (part: Buffer): void => {
      try {
        const bytes = Math.max(declaredBytes, length + part.length);
        if (bytes > bytesMax) throw tooLarge(bytesMax);
        if (bytes <= limits.smallBodyBytesMax || admitting !== undefined) return append(part);
        request.pause();
        admitting = admitLarge!().then(() => append(part));
        admitting.then(() => request.resume(), fail);
      } catch (error) {
        fail(error);
      }
    };
    const complete = (): void => {
      // With HTTP/2, a request that the client has reset also ends. Its first part can be a valid message.
      if (signal.aborted) return abandon();
      stop();
      Promise.resolve(admitting).then(() => resolve(body.subarray(0, length)), reject);
    };
    const abandon = (): void =>
      fail(
        refusal(
          'REQUEST_INCOMPLETE',
          `the body did not arrive within ${limits.receiveMsMax / 1_000} s. Send the request again`,
          408,
        ),
      );
    const timer = setTimeout(abandon, limits.receiveMsMax);
    request.on('data', receive).on('end', complete).on('close', abandon);
  });
}

function tooLarge(bytesMax: number): Failure {
  return refusal(
    'REQUEST_TOO_LARGE',
    `the body exceeds the limit of ${bytesMax} bytes. Send less data, or split the request`,
    413,
  );
}
