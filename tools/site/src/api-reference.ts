/** The reference of the API in Markdown. The site shows it in place of the folder with the .proto files. */
import { basename } from 'node:path';

import {
  type DescEnum,
  type DescEnumValue,
  type DescField,
  type DescFile,
  type DescMessage,
  type DescMethod,
  type DescService,
  ScalarType,
} from '@bufbuild/protobuf';
import { nestedTypes } from '@bufbuild/protobuf/reflect';
import { slug } from 'github-slugger';

import { commentOf } from '../../../libs/api/wire/openapi/comments.mjs';
import { isApiFile, summaryOf } from './api-schema.ts';

type Type = DescMessage | DescEnum;

export const apiFolder = 'proto/envcli/v1';
export const pathOf = (file: DescFile): string => `proto/${file.proto.name}`;
export const titleOf = (file: DescFile): string => basename(file.name).replace(/^./, (letter) => letter.toUpperCase());

/** Returns the pages by their paths in the repository. */
export function apiReference(files: readonly DescFile[]): Map<string, string> {
  return new Map([[apiFolder, overview(files)], ...files.map((file) => [pathOf(file), filePage(file)] as const)]);
}

function overview(files: readonly DescFile[]): string {
  const rows = files.map((file) => [
    `[${titleOf(file)}](/${pathOf(file)})`,
    summaryOf(file),
    file.services.map(linkTo).join(', '),
  ]);
  return [
    '# API reference',
    `These pages describe the services, methods and messages of the API. They are generated from the comments in \`${apiFolder}\`.`,
    'You can call the methods with [gRPC](/docs/reference/grpc.md) or [HTTP](/docs/programs/http.md). ' +
      'The [access matrix](/docs/reference/access-matrix.md) lists the rights that they need, and [Errors](/docs/reference/errors.md) explains why a call can fail.',
    table(['page', 'content', 'services'], rows),
  ].join('\n\n');
}

function filePage(file: DescFile): string {
  const types = [...nestedTypes(file)];
  const messages = types.filter((type) => type.kind === 'message');
  const enums = types.filter((type) => type.kind === 'enum');
  return [
    '---\npageClass: api\n---',
    `# ${titleOf(file)} API`,
    `${summaryOf(file)} This page is generated from \`${pathOf(file)}\`.`,
    ...file.services.flatMap(serviceSection),
    ...(messages.length > 0 ? ['## Messages', ...messages.flatMap(messageSection)] : []),
    ...(enums.length > 0 ? ['## Enums', ...enums.flatMap(enumSection)] : []),
  ].join('\n\n');
}

function serviceSection(service: DescService): string[] {
  const methods = service.methods.flatMap((method) => [
    `### ${service.name}.${method.name}`,
    descriptionOf(method),
    `- Request: ${method.proto.clientStreaming ? 'a stream of ' : ''}${linkTo(method.input)}\n` +
      `- Response: ${method.proto.serverStreaming ? 'a stream of ' : ''}${linkTo(method.output)}`,
  ]);
  return [
    `## ${headingOf(service)}`,
    `${descriptionOf(service)} The full name of the service is \`${service.typeName}\`.`,
    ...methods,
  ];
}

function messageSection(message: DescMessage): string[] {
  const rows = message.fields.map((field) => [`\`${field.name}\` = ${field.number}`, typeOf(field), descriptionOf(field)]);
  return [
    `### ${headingOf(message)}`,
    descriptionOf(message),
    rows.length > 0 ? table(['field', 'type', 'description'], rows) : 'This message has no fields.',
    ...message.oneofs.map(
      ({ name, fields }) =>
        `At most one of these fields is set (\`oneof ${name}\`): ${fields.map((field) => `\`${field.name}\``).join(', ')}.`,
    ),
  ];
}

function enumSection(type: DescEnum): string[] {
  const rows = type.values.map((value) => [`\`${value.name}\` = ${value.number}`, descriptionOf(value)]);
  return [`### ${headingOf(type)}`, descriptionOf(type), table(['value', 'description'], rows)];
}

function typeOf(field: DescField): string {
  const named = field.message ?? field.enum;
  const type = named === undefined ? scalarName(field.scalar!) : linkTo(named);
  if (field.fieldKind === 'map') return `map<${scalarName(field.mapKey)}, ${type}>`;
  if (field.fieldKind === 'list') return `repeated ${type}`;
  return field.proto.proto3Optional ? `optional ${type}` : type;
}

const scalarName = (scalar: ScalarType): string => ScalarType[scalar].toLowerCase();

function headingOf(type: Type | DescService): string {
  return type.kind === 'service' ? `Service ${type.name}` : type.typeName.slice(type.file.proto.package.length + 1);
}

function linkTo(type: Type | DescService): string {
  return isApiFile(type.file) ? `[${type.name}](/${pathOf(type.file)}#${slug(headingOf(type))})` : type.typeName;
}

/** The comment of an element, with links to the pages of the manual that it names. */
function descriptionOf(element: Type | DescService | DescMethod | DescField | DescEnumValue): string {
  const comment: string = commentOf(element);
  return comment.replace(/\bdocs\/[\w/-]+\.md/g, '[$&](/$&)');
}

function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  return [header, header.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n');
}
