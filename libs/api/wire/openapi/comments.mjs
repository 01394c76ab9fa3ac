/** The list that contains each kind of element, and the number of that list in descriptor.proto. */
const inFile = { message: ['messageType', 4], enum: ['enumType', 5], service: ['service', 6] };
const inParent = {
  message: ['nestedType', 3],
  enum: ['enumType', 4],
  field: ['field', 2],
  enum_value: ['value', 2],
  rpc: ['method', 2],
};

function pathOf({ kind, parent, file, proto }) {
  const [list, number] = (parent ? inParent : inFile)[kind];
  return [...(parent ? pathOf(parent) : []), number, (parent ?? file).proto[list].indexOf(proto)];
}

/** The comment above an element of a proto, in one line. */
export function commentOf(element) {
  const wanted = pathOf(element);
  const { location } = (element.file ?? element.parent.file).proto.sourceCodeInfo;
  const found = location.find(({ path }) => path.length === wanted.length && path.every((step, at) => step === wanted[at]));
  return found.leadingComments
    .replaceAll(/buf:lint:.*/g, '')
    .replaceAll(/\s+/g, ' ')
    .trim();
}
