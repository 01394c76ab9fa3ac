import { Module } from '@nestjs/common';

import { PoliciesController } from './policies.controller.ts';

/** Defines schemas and reports findings. Apply enforces the schemas. */
@Module({ controllers: [PoliciesController] })
export class PoliciesModule {}
