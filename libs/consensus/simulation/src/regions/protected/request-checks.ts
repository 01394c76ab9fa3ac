import { isDeepStrictEqual } from 'node:util';

import { findRequest, findSubmission, type Protection, type WriteBody } from '@env-cli/environments';
import { hexOf } from '@env-cli/support';

import type { Cluster } from '../cluster.ts';
import { namespace } from '../commands.ts';
import { demand } from '../invariants.ts';
import {
  namesOf,
  type Observed,
  type OpenRequest,
  type Person,
  acceptsWrites,
  protectionsOf,
  type RegionModel,
  viewOf,
} from './region-model.ts';

const hourMs = 3_600_000;
const waitMs = 30 * 24 * hourMs;

type Body<Kind> = Extract<Observed['body'], { readonly kind: Kind }>;

/** Checks that a request takes effect at most once, with its approvals and pins, under the protections and the home of its submission. */
export function checkRequests(observed: Observed): void {
  const { cluster, body, result, model, changes, count } = observed;
  if (body.kind === 'restore') {
    if (model.requests.size > 0) count('request dropped by a restore');
    model.requests.clear();
    model.submissions.clear();
  }
  for (const request of model.requests.values()) request.hasMoved ||= !isAtHome(cluster, request.write);
  if (body.kind === 'submit-request' && result.kind === 'applied') submit(observed, body);
  if (body.kind !== 'approve-request' && body.kind !== 'close-request' && body.kind !== 'run-request') return;
  const request = model.requests.get(body.number);
  const what = `${body.kind} ${body.number} in ${cluster.name}`;
  if (request === undefined || result.kind !== 'applied') {
    if (request === undefined && body.kind === 'run-request' && result.kind === 'unchanged') count('run of a closed request');
    return demand(result.kind !== 'applied' && changes.length === 0, 'a request takes effect at most once', what);
  }
  if (body.kind === 'run-request') return run(observed, body, request);
  if (body.kind === 'close-request') {
    model.requests.delete(body.number);
    return count('request closed');
  }
  demand(hexOf(body.nonce) === request.nonce, 'an approval refers to the request that was shown', what);
  demand(pinnedOf(model, request.write) === request.pinned, 'an approval refers to the state of the submission', what);
  request.approvers = [...request.approvers, { principal: observed.principal, groups: body.groups }];
  count('approval');
}

/** Checks that the command which outdates a request also stores that. The model must have the changes of the command. */
export function checkOutdated({ cluster, model, count }: Observed): void {
  for (const [number, request] of model.requests) {
    const { write, obstacles } = request;
    const present = [
      ...(pinnedOf(model, write) === request.pinned ? [] : ['condition-failed']),
      ...(isDeepStrictEqual(protectionsOf(model, namesOf(write)), request.protections) ? [] : ['protections-changed']),
    ];
    if (obstacles.length > 0 && present.length === 0) count('cause of an outdated request undone');
    request.obstacles = [...new Set([...obstacles, ...present])];
    if (request.obstacles.length === 0 && !request.hasMoved) continue;
    const { outdated } = findRequest(cluster.first.tables, number)!;
    demand(outdated !== undefined, 'an outdated request stays outdated', `${number} in ${cluster.name}`);
  }
}

/** Whether a request has the approvals for the protections of its submission. */
export function isApproved({ protections, author, approvers }: OpenRequest): boolean {
  return protections.every((protection) => {
    if (protection.isSelfApproved) return approvers.length > 0;
    const others = approvers.filter((each) => each.principal !== author.principal && lists(protection.approvers, each));
    const isKnown = lists([...protection.approvers, ...protection.authors], author);
    return new Set(others.map(({ principal }) => principal)).size >= protection.approvals + (isKnown ? 0 : 1);
  });
}

function lists(subjects: Protection['approvers'], { principal, groups }: Person): boolean {
  return [principal, ...groups.map((group) => `group:${group}`)].some((subject) => subjects.includes(subject));
}

function submit(
  { cluster, principal, model, count }: Observed,
  { write, runMs, groups, submission }: Body<'submit-request'>,
): void {
  const { number, nonce } = findSubmission(cluster.first.tables, submission)!;
  const what = `${number} in ${cluster.name}`;
  demand(!model.submissions.has(hexOf(submission)) && !model.requests.has(number), 'a submission stores one request', what);
  demand(isAtHome(cluster, write), 'only the home stores a request', what);
  model.submissions.add(hexOf(submission));
  model.requests.set(number, {
    author: { principal, groups },
    write,
    runMs,
    expireMs: runMs > 0 ? runMs + hourMs : cluster.wallMs + waitMs,
    nonce: hexOf(nonce),
    protections: protectionsOf(model, namesOf(write)),
    pinned: pinnedOf(model, write),
    approvers: [],
    hasMoved: false,
    obstacles: [],
  });
  count('request submitted');
}

function run({ cluster, model, changes, count }: Observed, { number, denied }: Body<'run-request'>, request: OpenRequest): void {
  const { closure } = findRequest(cluster.first.tables, number)!;
  const { write, runMs, expireMs, author } = request;
  const what = `${number} in ${cluster.name}`;
  request.approvers = request.approvers.filter(({ principal }) => !denied.includes(principal));
  if (closure !== null) model.requests.delete(number);
  // Each rule has the code with which a request must fail if it breaks the rule.
  const rules: Readonly<Record<string, readonly [string, boolean]>> = {
    moved: ['a request runs only at the home of its submission', !request.hasMoved],
    [runMs > 0 ? 'late' : 'expired']: ['a request runs only before it expires', cluster.wallMs < expireMs],
    'protections-changed': [
      'a request runs only under the protections of its submission',
      !request.obstacles.includes('protections-changed'),
    ],
    'author-denied': ['a request runs only while its author has the rights', !denied.includes(author.principal)],
  };
  if (closure?.kind !== 'applied') {
    demand(changes.length === 0, 'the command that runs a request closes it', what);
    const code = closure?.kind === 'failed' ? closure.obstacle.code : null;
    count(code === null ? 'approval withdrawn' : `request failed: ${code}`);
    // A new epoch at the same home also counts as a move, which the model does not know.
    if (code !== null && code !== 'moved')
      demand(rules[code]?.[1] !== true, 'a request fails only with a cause', `${what}: ${code}`);
    return;
  }
  for (const [rule, holds] of Object.values(rules)) demand(holds, rule, what);
  demand(isApproved(request), 'a request runs only with its approvals', what);
  demand(cluster.wallMs >= runMs, 'a request does not run before its time', what);
  demand(request.obstacles.length === 0, 'a request runs only with its pins', what);
  demand(isWritten(cluster, write), 'an applied request has written its values', what);
  count(request.protections.length === 0 ? 'schedule applied' : runMs > 0 ? 'approved schedule applied' : 'request applied');
}

/** The definitions that a write replaces. */
function pinnedOf({ views }: RegionModel, { operations }: WriteBody): string {
  return JSON.stringify(
    operations.map((operation) => {
      const view = views.get(operation.environment) ?? null;
      if (view === null) return null;
      if (operation.kind === 'unset') return operation.variables.map((name) => view.own[name]);
      if (operation.kind !== 'set') return view.content;
      return operation.variables.map(({ name, references = [] }) =>
        [name, ...references.map(({ variable }) => variable)].map((each) => view.own[each]),
      );
    }),
  );
}

function isAtHome(cluster: Cluster, write: WriteBody): boolean {
  return namesOf(write).every((name) => acceptsWrites(cluster, name));
}

/** Later operations can undo earlier ones, so only the last one counts. */
function isWritten(cluster: Cluster, { operations }: WriteBody): boolean {
  const last = operations.at(-1)!;
  if (last.kind !== 'set') return true;
  const { environment } = last;
  return last.variables.every(({ name: variable, value }) => {
    const text = Buffer.from(cluster.keys.open({ namespace, environment, variable }, { value: value! })).toString();
    return viewOf(cluster, environment)?.own[variable]?.startsWith(`${text} until `);
  });
}
