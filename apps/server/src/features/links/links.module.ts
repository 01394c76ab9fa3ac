import { Module } from '@nestjs/common';

import { LinksController } from './links.controller.ts';

/** Questions about links. Writes of environments change them. */
@Module({ controllers: [LinksController] })
export class LinksModule {}
