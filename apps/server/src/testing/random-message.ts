import { unreachable } from '@env-cli/support';
import { create, type DescField, type DescMessage, type Message, ScalarType } from '@bufbuild/protobuf';

/** Random numbers of the interval [0, 1) from a seed (mulberry32), so that a failure can be repeated. */
export class SeededRandom {
  #state: number;

  constructor(seed: number) {
    this.#state = seed >>> 0;
  }

  next(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0;
    let mixed = this.#state;
    mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  }

  below(limit: number): number {
    return Math.floor(this.next() * limit);
  }

  chance(share: number): boolean {
    return this.next() < share;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)]!;
  }
}

/** Some of these strings pass the first check more often than random ones. Others must not pass. */
const strings = [
  '',
  'a',
  'a',
  'b',
  'a/b',
  'payments/prod',
  'payments/',
  'A',
  'KEY',
  'DB_URL',
  'default',
  'other-space',
  'team=red',
  'team in (red,blue)',
  '!team',
  'files',
  'm1',
  '/tmp/somewhere',
  '/',
  '..',
  '../../etc',
  'a//b',
  'a\0b',
  '\u{1F600}',
  '\uFFFD',
  'x'.repeat(257),
  'é'.repeat(300),
  '1',
  'true',
  '{}',
  'http://x',
  '5s',
  'AAAA',
  '=',
  ' ',
] as const;

/** Values that are often valid for a field, by its name. */
const likely: Readonly<Record<string, readonly string[]>> = {
  namespace: ['', '', '', 'default', 'other-space'],
  name: ['a', 'b', 'a/b', 'payments/prod', 'KEY', 'DB_URL', 'files', 'm1'],
  otherName: ['', 'a', 'b'],
  variable: ['', 'KEY', 'DB_URL', 'URL'],
  scope: ['', 'a', 'a/', 'payments/', 'payments/prod'],
  parents: ['a', 'b', 'payments/prod'],
  template: ['${KEY}', '${a:KEY}', 'x${b:DB_URL|url}', '${payments/prod:DB_URL}', '${'],
  names: ['a', 'b', 'a/b', 'payments/prod', 'KEY', 'DB_URL', 'files'],
  environment: ['a', 'b', 'a/b', 'payments/prod'],
  prefix: ['', '', 'a', 'payments/'],
  selector: ['', '', 'team=red', '!team', 'team in (red,blue)'],
  directory: ['/tmp/one', '/tmp/two', '/tmp/one/within'],
  token: [''],
  pageToken: [''],
  resumeToken: [''],
  value: ['', '1', 'x', 'true', '5s'],
  key: ['team', 'region'],
};

/** Values for fields of one message whose name alone is ambiguous. */
const likelyIn: Readonly<Record<string, readonly string[]>> = {
  'envcli.v1.VariableUpdate.name': ['KEY', 'DB_URL', 'A', 'B'],
  'envcli.v1.VariableCondition.name': ['KEY', 'DB_URL', 'A'],
};

/** Fields that rarely belong to a valid request. */
const rare = new Set([
  'session',
  'conditions',
  'template',
  'expireTime',
  'candidate',
  'type',
  'maxLag',
  'token',
  'revision',
  'startRevision',
  'pageToken',
  'resumeToken',
  'consistency',
]);

const integers = [0n, 0n, 1n, 2n, 3n, 7n, 50n, 1_000n, -1n, 2n ** 53n - 1n, 2n ** 53n, 2n ** 63n - 1n, -(2n ** 63n)] as const;

/** Creates random messages of any type from its descriptor. */
export class RandomMessages {
  readonly #random: SeededRandom;
  /** Strings of earlier responses, mostly tokens. */
  readonly #remembered: string[] = [];

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  /** Stores a string for later requests. */
  remember(text: string): void {
    if (text === '') return;
    if (this.#remembered.length < 200) this.#remembered.push(text);
    else this.#remembered[this.#random.below(200)] = text;
  }

  of(desc: DescMessage, depth = 0): Message {
    const fields: Record<string, unknown> = {};
    for (const member of desc.members) {
      if (member.kind === 'oneof') {
        if (this.#random.chance(0.1)) continue;
        const field = this.#random.pick(member.fields);
        fields[member.localName] = { case: field.localName, value: this.#valueOf(field, depth) };
      } else if (this.#random.chance(rare.has(member.localName) ? 0.15 : 0.8))
        fields[member.localName] = this.#valueOf(member, depth);
    }
    return create(desc, fields as never);
  }

  #valueOf(field: DescField, depth: number): unknown {
    switch (field.fieldKind) {
      case 'message':
        return this.of(field.message, depth + 1);
      case 'scalar':
        return this.#scalar(field.scalar, field);
      case 'enum':
        return this.#random.chance(0.05) ? 99 : this.#random.pick(field.enum.values).number;
      case 'list':
        return Array.from({ length: this.#random.pick([0, 1, 1, 1, 2, 3]) }, () => this.#item(field, depth));
      case 'map':
        return Object.fromEntries(
          Array.from({ length: this.#random.below(3) }, () => [
            this.#text('key'),
            field.mapKind === 'message' ? this.of(field.message, depth + 1) : this.#text('value'),
          ]),
        );
      default:
        return unreachable(field);
    }
  }

  #item(field: DescField & { fieldKind: 'list' }, depth: number): unknown {
    if (field.listKind === 'message') return this.of(field.message, depth + 1);
    if (field.listKind === 'enum') return this.#random.pick(field.enum.values).number;
    return this.#scalar(field.scalar, field);
  }

  #scalar(type: ScalarType, field: DescField): unknown {
    const random = this.#random;
    if (type === ScalarType.STRING) return this.#text(field.localName, `${field.parent.typeName}.${field.localName}`);
    if (type === ScalarType.BOOL) return random.chance(0.5);
    if (type === ScalarType.BYTES) {
      return random.chance(0.8)
        ? new Uint8Array(16).fill(random.below(5))
        : new Uint8Array(random.below(40)).fill(random.below(256));
    }
    if (type === ScalarType.INT32) return random.pick([0, 0, 1, 5, 50, 100, 101, 1_000, 2 ** 31 - 1, -1, -(2 ** 31)]);
    const integer = random.pick(integers);
    return type === ScalarType.UINT64 ? BigInt.asUintN(64, integer) : integer;
  }

  #text(field: string, place = ''): string {
    const random = this.#random;
    if (this.#remembered.length > 0 && /token/i.test(field) && random.chance(0.5)) return random.pick(this.#remembered);
    const known = likelyIn[place] ?? likely[field];
    if (known !== undefined && random.chance(0.9)) return random.pick(known);
    if (random.chance(0.8)) return random.pick(strings);
    return String.fromCodePoint(
      ...Array.from({ length: random.below(12) }, () => random.pick([32 + random.below(95), 0x100 + random.below(0x1000)])),
    );
  }
}
