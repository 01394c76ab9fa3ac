import type {
  CloudsAdoptRequest,
  CloudsAdoptResponse,
  CloudsSurveyRequest,
  CloudsSurveyResponse,
  Mirror,
  MirrorsTestResponse,
} from '@env-cli/wire/messages';

/** The calls of an adoption. The SDK makes them over gRPC, and the console over HTTP. */
export interface AdoptionCalls {
  readonly survey: (request: CloudsSurveyRequest) => Promise<CloudsSurveyResponse>;
  readonly adopt: (request: CloudsAdoptRequest) => Promise<CloudsAdoptResponse>;
  /** The names of the environments that a mirror would select. */
  readonly selectedBy: (mirror: Mirror) => Promise<readonly string[]>;
  readonly test: (mirror: Mirror) => Promise<MirrorsTestResponse>;
  readonly create: (mirror: Mirror) => Promise<unknown>;
  readonly update: (mirror: Mirror) => Promise<unknown>;
  readonly retry: (mirror: Mirror) => Promise<unknown>;
  /** The gRPC status of a failed call, such as `ABORTED`, and its message. Null for other errors. */
  readonly refusalOf: (error: unknown) => { readonly code: string; readonly message: string } | null;
}

/** The timeout of `survey` and `adopt`. Parameter Store needs 7 minutes for the tags of the largest environment. */
export const adoptionCallMsMax = 900_000;
