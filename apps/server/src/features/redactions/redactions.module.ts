import { Module } from '@nestjs/common';

import { RedactionsController } from './redactions.controller.ts';

/** The redaction of earlier values. The writers of responses enforce it. */
@Module({ controllers: [RedactionsController] })
export class RedactionsModule {}
