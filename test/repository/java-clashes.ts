import { type DescField, type DescFile, type DescMessage, ScalarType } from '@bufbuild/protobuf';

/** The getters that each generated message has, without `get`. */
const inherited = [
  'AllFields',
  'Class',
  'DefaultInstance',
  'DefaultInstanceForType',
  'Descriptor',
  'DescriptorForType',
  'InitializationErrorString',
  'ParserForType',
  'SerializedSize',
  'UnknownFields',
];

/** A name in Java, and the part of the API from which protoc derives it. */
type Claim = readonly [name: string, owner: string];

const pascalCaseOf = (name: string): string =>
  name.replace(/(?<=^|_|\d)[a-z]/g, (letter) => letter.toUpperCase()).replaceAll('_', '');

/** The getters of a field, without `get`. Its other methods use the same names. */
function gettersOf(field: DescField): string[] {
  const name = pascalCaseOf(field.name);
  const withSuffixes = (...suffixes: string[]): string[] => suffixes.map((suffix) => `${name}${suffix}`);
  if (field.fieldKind === 'map') {
    const views = field.mapKind === 'enum' ? withSuffixes('', 'Value') : [name];
    return [
      ...withSuffixes('Count', ...(field.mapKind === 'message' ? ['Builder'] : [])),
      ...views.flatMap((view) => [view, `${view}Map`, `${view}OrDefault`, `${view}OrThrow`, `Mutable${view}`]),
    ];
  }
  const views = [
    name,
    ...(field.enum === undefined ? [] : withSuffixes('Value')),
    ...(field.message === undefined ? [] : withSuffixes('Builder', 'OrBuilder')),
  ];
  return [
    ...views,
    ...(field.scalar === ScalarType.STRING ? withSuffixes('Bytes') : []),
    ...(field.fieldKind === 'list' ? [...withSuffixes('Count'), ...views.map((view) => `${view}List`)] : []),
  ];
}

function clashesAmong(claims: readonly Claim[]): string[] {
  return [...Map.groupBy(claims, ([name]) => name)]
    .filter(([, same]) => same.length > 1)
    .map(([name, same]) => `${name} of ${same.map(([, owner]) => owner).join(' and ')}`);
}

function clashesIn(message: DescMessage): string[] {
  const own = clashesAmong([
    ...inherited.map((name): Claim => [`get${name}`, 'each message']),
    ...message.fields.flatMap((field) => gettersOf(field).map((name): Claim => [`get${name}`, field.name])),
    ...message.oneofs.map(({ name }): Claim => [`get${pascalCaseOf(name)}Case`, name]),
  ]);
  return [...own.map((clash) => `${message.name}: ${clash}`), ...message.nestedMessages.flatMap(clashesIn)];
}

function classesOf({ name: file, proto, messages, enums, services }: DescFile): Claim[] {
  const names = [
    proto.options?.javaOuterClassname ?? '',
    ...messages.flatMap(({ name }) => [name, `${name}OrBuilder`]),
    ...enums.map(({ name }) => name),
    ...services.map(({ name }) => `${name}Grpc`),
  ];
  // Each class is a file, and macOS and Windows ignore the case of its name.
  return names.filter((name) => name !== '').map((name) => [`${name.toLowerCase()}.java`, `${name} in ${file}`]);
}

/**
 * The names that two parts of one package would get in Java. Most of them do not compile. For the others, protoc changes the names of
 * the accessors, which breaks programs that use the older field.
 */
export function javaClashes(files: readonly DescFile[]): string[] {
  return [...files.flatMap(({ messages }) => messages.flatMap(clashesIn)), ...clashesAmong(files.flatMap(classesOf))];
}
