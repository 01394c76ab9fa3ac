export { adoptionNoteOf, withExclusions } from './adoption-note.ts';
export { adoptionCallMsMax, type AdoptionCalls } from './adoption-calls.ts';
export {
  type AdoptionListener,
  type AdoptionPlan,
  type AdoptionReport,
  executeAdoption,
  planAdoption,
  probeAdoption,
} from './adoption-plan.ts';
export { type AdoptionChoices, requestedTargetOf, UnknownExclusion } from './store-survey.ts';
