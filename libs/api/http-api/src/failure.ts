import { create } from '@bufbuild/protobuf';
import { anyPack, anyUnpack } from '@bufbuild/protobuf/wkt';
import {
  BadRequestSchema,
  clusterReasons,
  type ErrorInfo,
  ErrorInfoSchema,
  homeOfferedBy,
  httpReasons,
  type Status,
  statusNames,
  StatusSchema,
} from '@env-cli/wire';

/** By gRPC code, as the Connect protocol defines them. */
const httpStatuses = [500, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401] as const;

const reasons = { ...clusterReasons, ...httpReasons } as const;

/** An error for the client. */
export class Failure extends Error {
  readonly status: Status;
  readonly httpStatus: number;

  constructor(status: Status, httpStatus: number = httpStatuses[status.code] ?? 500) {
    super(status.message);
    this.status = status;
    this.httpStatus = httpStatus;
  }

  get info(): ErrorInfo | undefined {
    return this.status.details.map((detail) => anyUnpack(detail, ErrorInfoSchema)).find(Boolean);
  }

  withMetadata(more: Readonly<Record<string, string>>): Failure {
    const details = this.status.details.map((detail) => {
      const info = anyUnpack(detail, ErrorInfoSchema);
      return info === undefined ? detail : anyPack(ErrorInfoSchema, { ...info, metadata: { ...info.metadata, ...more } });
    });
    return new Failure({ ...this.status, details }, this.httpStatus);
  }

  /** The error of Connect, with the reason and the metadata for programs that cannot decode `details`. */
  toJSON(): object {
    const { code, message, details } = this.status;
    const { reason, metadata } = this.info ?? {};
    return {
      code: (statusNames[code] ?? 'UNKNOWN').toLowerCase().replace('cancelled', 'canceled'),
      message,
      reason,
      metadata,
      details: details.map(({ typeUrl, value }) => ({
        type: typeUrl.slice(typeUrl.lastIndexOf('/') + 1),
        value: Buffer.from(value).toString('base64').replaceAll('=', ''),
      })),
    };
  }
}

/** A refusal by the listener itself. `message` names the problem and the next step, and quotes nothing of the request. */
export function refusal(reason: keyof typeof reasons, message: string, httpStatus?: number): Failure {
  const details = [anyPack(ErrorInfoSchema, create(ErrorInfoSchema, { reason, domain: 'env-cli' }))];
  return new Failure(create(StatusSchema, { code: statusNames.indexOf(reasons[reason].code), message, details }), httpStatus);
}

/** Like the refusals of a member, it has the field in its details. The console shows the problem at that field. */
export function invalidField(field: string, description: string): Failure {
  const { status } = refusal('INVALID_FIELD', `${field}: ${description}`);
  const violations = create(BadRequestSchema, { fieldViolations: [{ field, description, reason: 'INVALID_FIELD' }] });
  return new Failure({ ...status, details: [...status.details, anyPack(BadRequestSchema, violations)] });
}

export function tooBusy(problem: string): Failure {
  return refusal('TOO_BUSY', `${problem}. ${reasons.TOO_BUSY.next}`);
}

/** It has no reason, because the reason DEADLINE_EXCEEDED promises that the request was not executed. */
export function deadlinePassed(): Failure {
  return new Failure(create(StatusSchema, { code: statusNames.indexOf('DEADLINE_EXCEEDED'), message: 'Deadline exceeded' }));
}

/** The offers that one read follows: the home, and then the copies of a slot whose home is lost. */
const offersMax = 4;

/** Repeats a read with each region that the member offers. */
export async function followingOffers<T>(read: (home: string | undefined) => Promise<T>, first?: string): Promise<T> {
  for (let home = first, offers = 0; ; offers++) {
    try {
      return await read(home);
    } catch (error) {
      const info = error instanceof Failure ? error.info : undefined;
      home = info && homeOfferedBy(info.reason, info.metadata);
      if (home === undefined || offers === offersMax) throw error;
    }
  }
}
