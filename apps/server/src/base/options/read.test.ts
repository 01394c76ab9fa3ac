import { describe, expect, test } from '@jest/globals';

import { showDuration, showSize } from './kinds.ts';
import { printedConfig } from './manual.ts';
import { type OptionSources, readOptions } from './read.ts';
import { repeatedListWarnings } from './repeated-lists.ts';
import { optionKeys, optionOf } from './table.ts';

function sources(args: readonly string[], env: Record<string, string> = {}, file?: string): OptionSources {
  return {
    args: file === undefined ? args : ['--config', 'member.toml', ...args],
    env,
    readFile: (path) => {
      if (file === undefined || path !== 'member.toml') throw Object.assign(new Error('none'), { code: 'ENOENT' });
      return file;
    },
  };
}

function refusalOf(given: OptionSources): string {
  try {
    readOptions(given);
  } catch (error) {
    return (error as Error).message;
  }
  return 'accepted';
}

test('options have the precedence flag, variable, file, default', () => {
  const file = '[server]\nlisten = "10.0.0.1:1"\ndata_dir = "/file"\nmember_id = 3\n';
  const { values, origins } = readOptions(
    sources(['--listen', '10.0.0.3:3'], { ENV_CLI_SERVER_LISTEN: '10.0.0.2:2', ENV_CLI_SERVER_DATA_DIR: '/variable' }, file),
  );
  expect(values['server.listen']).toEqual({ host: '10.0.0.3', port: 3 });
  expect(values['server.data_dir']).toBe('/variable');
  expect(values['server.member_id']).toBe(3);
  expect(values['observability.metrics_port']).toBe(9090);
  expect([origins['server.listen'], origins['server.data_dir'], origins['server.member_id'], origins['mirrors.enabled']]).toEqual(
    ['flag --listen', 'variable ENV_CLI_SERVER_DATA_DIR', 'member.toml, line 4', 'default'],
  );
});

describe('an invalid configuration is refused with the place and the next step', () => {
  const cases = [
    ['an unknown flag', sources(['--lisen', 'a:1']), 'there is no flag --lisen; did you mean --listen? See'],
    ['a flag without its value', sources(['--listen']), 'flag --listen needs a value'],
    ['an argument that is not a flag', sources(['start']), '"start" is not a flag'],
    [
      'an invalid value of a flag',
      sources(['--member-id', '0']),
      'flag --member-id: server.member_id must be a whole number from 1 to 4294967295, not "0"',
    ],
    ['an unknown variable', sources([], { ENV_CLI_SERVER_LISTN: 'a:1' }), 'did you mean ENV_CLI_SERVER_LISTEN?'],
    ['no copy', sources(['--replication-factor', '0']), 'must be a whole number from 1 to 16, or nothing'],
    [
      'an unknown key',
      sources([], {}, '[server]\n\nlistn = "a:1"\n'),
      'member.toml, line 3: there is no option server.listn; did you mean server.listen?',
    ],
    [
      'an unknown table',
      sources([], {}, '[sever]\nlisten = "a:1"\n'),
      'line 2: there is no option sever.listen; did you mean server.listen?',
    ],
    ['an empty unknown table', sources([], {}, '\n[foo]\n'), 'line 2: there is no option foo'],
    [
      'an invalid value after a string of several lines',
      sources([], {}, '[server]\ndata_dir = """\na\n"""\nlisten = "nowhere"\n'),
      'line 5: server.listen must be host:port',
    ],
    ['an unknown cloud', sources(['--default-provider=ibm']), 'must be one of none, aws, azure, gcp'],
    ['gossip without pauses', sources(['--gossip-interval', '99ms']), 'must be a duration from 100ms to 1m'],
    [
      'a share as a percentage',
      sources([], {}, '[autoscaling]\ntarget_cpu_utilization = 0.7'),
      'line 2: autoscaling.target_cpu_utilization must be a percentage from 1',
    ],
    [
      'an invalid region',
      sources([], {}, '[cloud.providers.aws]\nregion = "x"\n'),
      'line 2: cloud.providers.aws.region must be a region such as eu-west-1, or nothing, not "x"',
    ],
    [
      'an access key without its secret',
      sources(['--aws-access-key-id-env', 'KEY']),
      'cloud.providers.aws.secret_access_key_env must be given together with cloud.providers.aws.access_key_id_env',
    ],
    [
      'a receiver of audit records with another protocol',
      sources(['--audit-otlp-endpoint', 'grpc://logs:4317']),
      'audit.otlp_endpoint must be a URL such as https://logs.example.com:4318 without user name and query, or nothing, not "grpc',
    ],
    [
      'a KMS key that uploads would not use',
      sources(['--backup-s3-kms-key', 'alias/a']),
      'needs backup.s3_encryption = "aws:kms"',
    ],
    [
      'an encryption of S3 for another store',
      sources(['--backup-url', 'gs://bucket', '--backup-s3-encryption', 'AES256']),
      'backup.s3_encryption applies only to s3://',
    ],
    ['a file with a syntax error', sources([], {}, '[server]\nlisten = \n'), 'member.toml, line 2: '],
    ['a missing file', sources(['--config', 'absent.toml']), 'absent.toml cannot be read (ENOENT)'],
    ['two members with the same id', sources(['--members', '1=a:1,1=b:2']), 'server.members must be a list of id=host:port'],
    ['a port above 65535', sources(['--listen', 'a:65536']), 'must be host:port'],
    ['a duration without unit', sources(['--default-deadline', '10']), 'must be a duration'],
  ] as const;
  test.each(cases)('%s', (_why, given, message) => {
    expect(refusalOf(given)).toContain(message);
  });
});

test('a refused URL with credentials is not quoted', () => {
  const message = refusalOf(sources(['--audit-otlp-endpoint', 'https://alice:hunter2@logs']));
  expect(message).toContain('audit.otlp_endpoint must be');
  expect(message).not.toContain('hunter2');
});

test.each([
  ['--heartbeat-interval=10ms', 10],
  ['--heartbeat-interval=1s', 10],
  ['--heartbeat-interval=2s', 5],
  ['--heartbeat-interval=3s', 3],
  ['--heartbeat-interval=3s --election-ticks=10', 10],
  ['--heartbeat-interval=3s --election-timeout-max=30s', 10],
])('with %s, an election starts after %d ticks', (line, ticks) => {
  expect(readOptions(sources(line.split(' '))).values['distributed.election_ticks']).toBe(ticks);
});

test('the tables of AWS options are accepted in their nested form', () => {
  const file = `[cloud]
enabled = true
default_provider = "aws"

[cloud.providers.aws]
region = "us-west-2"
access_key_id_env = "AWS_ACCESS_KEY_ID"
secret_access_key_env = "AWS_SECRET_ACCESS_KEY"
ssm_parameter_prefix = "/env-cli/"
secrets_manager_prefix = "env-cli/"
`;
  const { values } = readOptions(sources([], { ENV_CLI_CLOUD_PROVIDERS_AWS_ACCOUNT_ID: '123456789012' }, file));
  expect([values['cloud.providers.aws.region'], values['cloud.providers.aws.access_key_id_env']]).toEqual([
    'us-west-2',
    'AWS_ACCESS_KEY_ID',
  ]);
  expect(values['cloud.providers.aws.account_id']).toBe('123456789012');
});

test.each(['eu-west-1', 'us-gov-west-1', 'eusc-de-east-1', 'us-isof-south-1'])('the region %s is accepted', (region) => {
  expect(readOptions(sources(['--aws-region', region])).values['cloud.providers.aws.region']).toBe(region);
});

test('a member ignores variables of the command line client', () => {
  expect(refusalOf(sources([], { ENV_CLI_ADDRESS: 'x', ENV_CLI_CONTEXT: 'y' }))).toBe('accepted');
});

test('the output of --print-config is a valid configuration with the same values', () => {
  const options = readOptions(
    sources(['--members', '1=a:1,2=[::1]:2', '--insecure', '--default-deadline', '1m30s', '--advertise', 'h:1']),
  );
  const again = readOptions(sources([], {}, printedConfig(options)));
  expect(again.values).toEqual(options.values);
});

test('every default is an allowed value', () => {
  for (const key of optionKeys) {
    const { kind, default: value } = optionOf(key);
    const { values } = readOptions(sources([], {}, `${key} = ${kind.show(value)}\n`));
    expect(values[key]).toEqual(value);
  }
});

test('all flags and all variables have different names', () => {
  expect(new Set(optionKeys.map((key) => optionOf(key).flag)).size).toBe(optionKeys.length);
});

test.each([
  [0, '0s'],
  [1, '1ms'],
  [90_000, '1m30s'],
  [3_600_000, '1h'],
] as const)('%d ms are %s', (valueMs, text) => expect(showDuration(valueMs)).toBe(text));

test.each([
  [1, '1B'],
  [1024, '1KiB'],
  [64 * 2 ** 20, '64MiB'],
  [1025, '1025B'],
] as const)('%d bytes are %s', (valueBytes, text) => expect(showSize(valueBytes)).toBe(text));

test('a member names each flag whose earlier list is lost', () => {
  const lists = optionKeys.map((key) => optionOf(key)).filter(({ kind }) => kind.allowed.startsWith('a list'));
  expect(lists.length).toBeGreaterThan(5);
  for (const flag of [...lists.map((each) => `--${each.flag}`), '--config', '--master-key-file', '--access-admin']) {
    expect(repeatedListWarnings([flag, 'a', `${flag}=b`])).toEqual([expect.stringContaining(`${flag} is repeated`)]);
    expect(repeatedListWarnings([flag, 'a', `${flag}=a`])).toEqual([]);
  }
});
