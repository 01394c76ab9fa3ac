import { ScalarType } from '@bufbuild/protobuf';

import { commentOf } from './comments.mjs';

const scalars = {
  [ScalarType.STRING]: { type: 'string' },
  [ScalarType.BOOL]: { type: 'boolean' },
  [ScalarType.BYTES]: { type: 'string', contentEncoding: 'base64' },
  [ScalarType.DOUBLE]: { type: 'number', format: 'double' },
  [ScalarType.INT32]: { type: 'integer', format: 'int32' },
  [ScalarType.UINT32]: { type: 'integer', minimum: 0 },
  [ScalarType.INT64]: { type: 'string', pattern: '^-?[0-9]+$' },
  [ScalarType.UINT64]: { type: 'string', pattern: '^[0-9]+$' },
};

const wellKnown = {
  'google.protobuf.Timestamp': { type: 'string', format: 'date-time' },
  'google.protobuf.Duration': { type: 'string', pattern: '^-?[0-9]+([.][0-9]+)?s$', examples: ['1.5s'] },
  'google.protobuf.Any': { type: 'object', properties: { '@type': { type: 'string' } }, additionalProperties: true },
};

/** Adds the JSON Schemas of messages and enums to an object, by the JSON mapping of protobuf. */
export class Schemas {
  #all;

  constructor(all) {
    this.#all = all;
  }

  referenceTo(type) {
    if (type.typeName.startsWith('google.protobuf.')) return wellKnown[type.typeName] ?? unsupported(type);
    const name = type.typeName.replace('envcli.v1.', '');
    if (!(name in this.#all)) {
      // A message can contain itself.
      this.#all[name] = {};
      this.#all[name] = type.kind === 'enum' ? enumSchema(type) : this.#messageSchema(type);
    }
    return { $ref: `#/components/schemas/${name}` };
  }

  #messageSchema(message) {
    const choices = message.oneofs.map(
      ({ fields }) => `At most one of ${fields.map(({ jsonName }) => `\`${jsonName}\``).join(', ')} is set.`,
    );
    const properties = message.fields.map((field) => [
      field.jsonName,
      { ...this.#fieldSchema(field), description: commentOf(field) },
    ]);
    return {
      type: 'object',
      description: [commentOf(message), ...choices].join(' '),
      properties: Object.fromEntries(properties),
    };
  }

  #fieldSchema(field) {
    const type = field.message ?? field.enum;
    const one = type === undefined ? (scalars[field.scalar] ?? unsupported(field)) : this.referenceTo(type);
    if (field.fieldKind === 'list') return { type: 'array', items: one };
    return field.fieldKind === 'map' ? { type: 'object', additionalProperties: one } : one;
  }
}

function enumSchema(type) {
  const lines = type.values.map((value) => `- \`${value.name}\`: ${commentOf(value)}`);
  return { type: 'string', description: [commentOf(type), '', ...lines].join('\n'), enum: type.values.map(({ name }) => name) };
}

function unsupported(element) {
  throw new Error(`the type of ${element} has no JSON Schema. Add it to libs/api/wire/openapi/schemas.mjs`);
}
