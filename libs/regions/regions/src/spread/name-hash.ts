/** FNV-1a with a final mix, as 32 bits. It decides where stored environments are, so it must never change. */
export function nameHash(name: string): number {
  let hash = 0x81_1c_9d_c5;
  for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), 0x01_00_01_93);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85_eb_ca_6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2_b2_ae_35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/** The slot of a name, by its first segment after the prefix. */
export function slotIndexOf(prefix: string, name: string, slotCount: number): number {
  const end = name.indexOf('/', prefix.length);
  return nameHash(name.slice(prefix.length, end === -1 ? undefined : end)) % slotCount;
}
