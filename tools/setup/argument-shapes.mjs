/**
 * Writes libs/clients/client/src/arguments/shapes.ts from the types of the SDK: the shape of each argument of each public function. With
 * `--check`, it fails if the file is outdated. libs/clients/client/src/arguments/shape.ts describes the shapes.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { format, resolveConfig } from 'prettier';
import ts from 'typescript';

process.chdir(fileURLToPath(new URL('../..', import.meta.url)));
const index = 'libs/clients/client/src/index.ts';
const target = 'libs/clients/client/src/arguments/shapes.ts';

const program = ts.createProgram([index], {
  strict: true,
  module: ts.ModuleKind.NodeNext,
  lib: ['lib.es2023.d.ts'],
  types: ['node'],
  customConditions: ['@env-cli/source'],
});
const checker = program.getTypeChecker();
const { TypeFlags, SymbolFlags } = ts;

/** Types of the platform, whose properties are not checked. */
const platformShapes = { AbortSignal: 'signal', Date: 'date', Uint8Array: 'bytes', Buffer: 'bytes', KeyObject: 'any' };
/** The source of the constant for each named type. A constant follows those that it uses. */
const constants = new Map();

const quoted = (text) => JSON.stringify(text);
const sourceOf = (entries) => `{ ${entries.map(([key, shape]) => `${quoted(key)}: ${shape}`).join(', ')} }`;

/** Returns the source of a shape. `name` is that of the argument or property. */
function shapeOf(type, name) {
  if (type.flags & TypeFlags.TypeParameter) return shapeOf(type.getConstraint() ?? checker.getAnyType(), name);
  if (type.flags & (TypeFlags.Any | TypeFlags.Unknown | TypeFlags.ESSymbol | TypeFlags.Substitution)) return quoted('any');
  if (type.flags & (TypeFlags.Undefined | TypeFlags.Never)) return quoted('absent');
  if (type.flags & TypeFlags.Null) return quoted('null');
  if (type.flags & (TypeFlags.String | TypeFlags.TemplateLiteral)) return quoted('string');
  if (type.flags & TypeFlags.Number) return quoted(numberShapeOf(name));
  if (type.flags & TypeFlags.Boolean) return quoted('boolean');
  if (isLiteral(type)) return `{ values: [${checker.typeToString(type)}] }`;
  if (type.isUnion()) return shared(type, unionOf(type.types, name));
  if (type.getCallSignatures().length > 0) return quoted('function');
  if (checker.isArrayType(type)) return `{ items: ${shapeOf(checker.getTypeArguments(type)[0], name)} }`;
  if (Object.hasOwn(platformShapes, type.symbol?.name)) return quoted(platformShapes[type.symbol.name]);
  if (type.getStringIndexType()) return shared(type, `{ entries: ${shapeOf(type.getStringIndexType(), name)} }`);
  // The properties of a schema belong to its library.
  if (type.getProperty('~standard')) return `{ properties: { '~standard': { properties: {} } } }`;
  if (type.flags & (TypeFlags.Object | TypeFlags.Intersection)) return shared(type, objectOf(type));
  throw new Error(`${name} has the type ${checker.typeToString(type)}, for which there is no shape`);
}

/** Time limits of the client itself can be infinite, and only numbers with a unit can be fractions. */
function numberShapeOf(name) {
  if (['timeoutMs', 'connectTimeoutMs', 'keepaliveIntervalMs', 'afterMs', 'ageMsMax', 'maxMs'].includes(name)) return 'limit';
  return /(Ms|Percent|PerSecond)$/.test(name) ? 'number' : 'count';
}

function isLiteral(type) {
  return (type.flags & (TypeFlags.StringLiteral | TypeFlags.NumberLiteral | TypeFlags.BooleanLiteral)) !== 0;
}

/** `absent` are names of properties that the object must not have. */
function objectOf(type, absent = []) {
  // Members know the defaults of the options of a mirror target, and explain an option that is missing.
  const isTarget = type.getProperty('provider') !== undefined;
  const isOptional = ({ flags, name }) => (flags & SymbolFlags.Optional) !== 0 || (isTarget && name !== 'provider');
  const properties = type.getProperties().map((property) => {
    const own = checker.getTypeOfSymbol(property);
    const shape = isOptional(property) ? presentShapeOf(own, property.name) : shapeOf(own, property.name);
    return [`${property.name}${isOptional(property) ? '?' : ''}`, shape];
  });
  return `{ properties: ${sourceOf([...properties, ...absent.map((name) => [`${name}?`, quoted('absent')])])} }`;
}

/** The shape of something optional if it is given. */
function presentShapeOf(type, name) {
  if (!type.isUnion()) return shapeOf(type, name);
  if (!type.types.some(({ flags }) => flags & TypeFlags.Null)) return shapeOf(checker.getNonNullableType(type), name);
  return unionOf(
    type.types.filter(({ flags }) => !(flags & TypeFlags.Undefined)),
    name,
  );
}

function unionOf(types, name) {
  const literals = types.filter(isLiteral).map((type) => checker.typeToString(type));
  const isBoolean = literals.includes('true') && literals.includes('false');
  // The compiler lists literals in the order in which it has first met them, which changes with unrelated code.
  const values = literals.filter((text) => !isBoolean || !['true', 'false'].includes(text)).toSorted();
  return eitherOf([
    ...(isBoolean ? [quoted('boolean')] : []),
    ...(values.length > 0 ? [`{ values: [${values.join(', ')}] }`] : []),
    ...types.filter((type) => !isLiteral(type)).map((type) => shapeOf(type, name)),
  ]);
}

function eitherOf(shapes) {
  if (shapes.includes(quoted('any'))) return quoted('any');
  const distinct = [...new Set(shapes)];
  return distinct.length === 1 ? distinct[0] : `{ either: [${distinct.join(', ')}] }`;
}

/** Returns the name of a constant for a type with a name, so that the file contains each shape once. */
function shared(type, source) {
  const { name = '__type' } = type.aliasSymbol ?? type.symbol ?? {};
  const constant = `${name[0].toLowerCase()}${name.slice(1)}Shape`;
  const isGeneric = (type.aliasTypeArguments ?? type.typeArguments ?? []).length > 0;
  if (name === '__type' || isGeneric || (constants.get(constant) ?? source) !== source) return source;
  constants.set(constant, source);
  return constant;
}

/** The shapes of options that differ between overloads. An overload without an option must not accept a wrong value for it. */
function overloadedShapesOf(types) {
  const objects = types.map((type) => checker.getNonNullableType(type));
  const names = [...new Set(objects.flatMap((type) => type.getProperties().map(({ name }) => name)))];
  return objects.map((type) =>
    objectOf(
      type,
      names.filter((name) => type.getProperty(name) === undefined),
    ),
  );
}

/** The signature of a function, with the alternatives of all its overloads. Null: it has nothing to check. */
function signatureOf(symbol) {
  const overloads = checker.getTypeOfSymbol(symbol).getCallSignatures();
  const last = overloads.at(-1);
  if (last === undefined) return null;
  const parameters = last.parameters.map(({ valueDeclaration: declaration }, place) => {
    // A destructured parameter has no name, so it gets that of its type.
    const name = ts.isIdentifier(declaration.name)
      ? declaration.name.text
      : /[A-Z][a-z]*$/.exec(declaration.type.getText())[0].toLowerCase();
    const types = overloads.map((overload) => checker.getTypeOfSymbol(overload.parameters[place]));
    const shapes = new Set(types).size === 1 ? [presentShapeOf(types[0], name)] : overloadedShapesOf(types);
    if (declaration.dotDotDotToken) return [`...${name}`, shapes[0]];
    return [`${name}${checker.isOptionalParameter(declaration) ? '?' : ''}`, eitherOf(shapes)];
  });
  if (parameters.every(([, shape]) => shape === quoted('any'))) return null;
  return `{ rejects: ${last.getReturnType().symbol?.name === 'Promise'}, parameters: ${sourceOf(parameters)} }`;
}

function isPublic({ valueDeclaration: declaration }) {
  if (declaration === undefined || !ts.isIdentifier(declaration.name)) return false;
  return !ts.getJSDocTags(declaration).some(({ tagName }) => tagName.text === 'internal');
}

function signaturesOf(symbols) {
  return symbols.map((symbol) => [symbol.name, signatureOf(symbol)]).filter(([, signature]) => signature !== null);
}

const exported = checker
  .getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(index)))
  .map((symbol) => (symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol))
  .toSorted((a, b) => (a.name < b.name ? -1 : 1));
const classes = exported
  .filter(({ flags }) => flags & SymbolFlags.Class)
  .map((symbol) => [symbol.name, signaturesOf(checker.getDeclaredTypeOfSymbol(symbol).getProperties().filter(isPublic))])
  .filter(([, methods]) => methods.length > 0)
  .map(([name, methods]) => [name, sourceOf(methods)]);
const functions = signaturesOf(exported.filter(({ flags }) => flags & SymbolFlags.Function));
// The functions of `parse` that create a parser. The SDK itself calls the others.
const parserFactories = checker
  .getTypeOfSymbol(exported.find(({ name }) => name === 'parse'))
  .getProperties()
  .filter((symbol) => checker.getTypeOfSymbol(symbol).getCallSignatures()[0].typeParameters !== undefined);
classes.push(['parse', sourceOf(signaturesOf(parserFactories))]);

const source = `// Generated by \`npm run generate\` from the types of the SDK. Do not edit.
import type { Shape, Signature } from './shape.ts';

${[...constants].map(([name, shape]) => `const ${name}: Shape = ${shape};`).join('\n')}

export const functionSignatures = ${sourceOf(functions)} satisfies Record<string, Signature>;

export const methodSignatures = ${sourceOf(classes)} satisfies Record<string, Record<string, Signature>>;
`;
const formatted = await format(source, { ...(await resolveConfig(target)), filepath: target });
if (!process.argv.includes('--check')) {
  writeFileSync(target, formatted);
} else if (readFileSync(target, 'utf8') !== formatted) {
  process.stderr.write(`${target} does not match the types of the SDK: run npm run generate\n`);
  process.exitCode = 1;
}
