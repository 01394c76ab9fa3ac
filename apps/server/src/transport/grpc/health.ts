import { ErrorInfoSchema, Health, reflected } from '@env-cli/wire';
import type { Server } from '@grpc/grpc-js';
import { ReflectionService } from '@grpc/reflection';
import { HealthImplementation } from 'grpc-health-check';

import { apiServices } from '../../calls/rights/rules.ts';

/** `grpc.health.v1.Health`: whether clients can send calls to this member. */
export class HealthService {
  readonly #health = new HealthImplementation(Object.fromEntries(names.map((name) => [name, 'NOT_SERVING'])));

  addTo(server: Server): void {
    this.#health.addToServer(server);
  }

  set(serving: boolean): void {
    for (const name of names) this.#health.setStatus(name, serving ? 'SERVING' : 'NOT_SERVING');
  }
}

/** The empty name stands for the whole server. */
const names = ['', ...apiServices.map((service) => service.typeName)];

/** All servers of a process share it, because its index of the API is expensive. */
let reflection: ReflectionService | undefined;

/** Adds gRPC reflection for tools such as grpcurl. It includes the messages in error details. */
export function addReflection(server: Server): void {
  reflection ??= new ReflectionService(
    Object.assign({}, ...[...apiServices, Health, ErrorInfoSchema].map(reflected)) as ConstructorParameters<
      typeof ReflectionService
    >[0],
  );
  reflection.addToServer(server);
}
