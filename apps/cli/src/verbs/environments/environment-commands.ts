import type { Command } from 'commander';

import type { ProgramState } from '../../verb-action.ts';
import { addEditVerb } from '../edit/edit-command.ts';
import { addImportVerb } from '../import/import-command.ts';
import { addInstancesVerb } from '../instances/instances-command.ts';
import { addMoveVerb, addRenameVerb, addUndeleteVerb } from '../lifecycle/lifecycle-commands.ts';
import { addExplainVerb, addLinkVerbs, addUsesVerb } from '../links/link-commands.ts';
import { addApplyVerb, addSealVerb } from '../manifests/manifest-commands.ts';
import { addCompareVerb, addPromoteVerb } from '../promotion/promotion-commands.ts';
import { addRedactVerb } from '../redact/redact-command.ts';
import { addRunVerb } from '../run/run-command.ts';
import { addCheckVerb, addSchemaVerbs } from '../schemas/schema-commands.ts';
import { addSetupVerb } from '../setup/setup-command.ts';
import { addDiffVerb, addExportVerb, addGetVerb, addHistoryVerb, addListVerb, addWatchVerb } from './read-commands.ts';
import {
  addCopyVerb,
  addCreateVerb,
  addDeleteVerb,
  addMarkVerb,
  addRollbackVerb,
  addSetVerb,
  addUnsetVerb,
} from './write-commands.ts';

/** Registers the verbs for environments. */
export function addEnvironmentVerbs(program: Command, state: ProgramState): void {
  const verbs = [
    addGetVerb,
    addListVerb,
    addHistoryVerb,
    addDiffVerb,
    addCompareVerb,
    addExplainVerb,
    addUsesVerb,
    addInstancesVerb,
    addCheckVerb,
    addWatchVerb,
    addSetVerb,
    addMarkVerb,
    addUnsetVerb,
    addCreateVerb,
    addCopyVerb,
    addPromoteVerb,
    addEditVerb,
    addRollbackVerb,
    addRenameVerb,
    addMoveVerb,
    addDeleteVerb,
    addRedactVerb,
    addUndeleteVerb,
    addImportVerb,
    addExportVerb,
    addApplyVerb,
    addSealVerb,
    addSetupVerb,
    addRunVerb,
    addLinkVerbs,
    addSchemaVerbs,
  ];
  for (const addVerb of verbs) addVerb(program, state);
}
