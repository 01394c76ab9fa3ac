/**
 * The permissions that a call needs. The types of resources and the forms of their ARNs are those of the Service Authorization Reference. Calls
 * that AWS makes itself, such as those to KMS, are missing.
 */
import type { Permission } from './policy.ts';
import type { SeenCall } from './seen-call.ts';

/** Each emulator stands for the account of the manual. */
const account = '123456789012';

/** Operations without a type of resource. Only `"Resource": "*"` allows them. */
const unscoped = new Set([
  'DescribeParameters',
  'ListSecrets',
  'BatchGetSecretValue',
  'ListFunctions',
  'ListServices',
  'DescribeTaskDefinition',
]);

/** A call that creates a resource with tags also needs the action for tags (API reference of CreateSecret, and the guides of both other services). */
const tagOperations: Readonly<Record<string, string>> = {
  PutParameter: 'AddTagsToResource',
  CreateSecret: 'TagResource',
  RegisterTaskDefinition: 'TagResource',
};

export function permissionsOf(call: SeenCall): Permission[] {
  const { service, region, operation, body } = call;
  // GetCallerIdentity needs no permission, and the trust policy of a role decides about AssumeRole.
  if (service === 'sts') return [];
  if (unscoped.has(operation)) return [{ action: `${service}:${operation}`, resource: '*' }];
  const operations = stringsOf(operation, 'Tags' in body || 'tags' in body ? tagOperations[operation] : undefined);
  const resources = resourcesOf(call).map((resource) => `arn:aws:${service}:${region}:${account}:${resource}`);
  return [
    ...operations.flatMap((each) => resources.map((resource) => ({ action: `${service}:${each}`, resource }))),
    ...stringsOf(body['taskRoleArn'], body['executionRoleArn']).map((resource) => ({
      action: 'iam:PassRole',
      resource,
      context: { 'iam:PassedToService': 'ecs-tasks.amazonaws.com' },
    })),
  ];
}

function resourcesOf({ service, key, body }: SeenCall): string[] {
  switch (service) {
    case 'ssm':
      // A read by path is checked against the path itself, without a final slash (cloudposse/terraform-aws-components#1110).
      return stringsOf(body['Names'] ?? key).map((name) => `parameter${name}`);
    case 'secretsmanager':
      // AWS appends six random characters to the name.
      return [`secret:${key}-a1B2c3`];
    case 'lambda':
      return [stringsOf('function', key, body['Qualifier']).join(':')];
    case 'ecs': {
      const names = stringsOf(body['service'], body['services'], body['serviceRevisionArns']);
      if (names.length === 0) return [`task-definition/${String(body['family'])}:*`];
      return names.map((name) => (name.startsWith('arn:') ? name.split(':')[5]! : `service/${String(body['cluster'])}/${name}`));
    }
    default:
      return [key];
  }
}

function stringsOf(...fields: readonly unknown[]): string[] {
  return fields.flat().filter((field) => typeof field === 'string');
}
