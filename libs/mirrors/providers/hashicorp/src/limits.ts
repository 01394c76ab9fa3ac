/** Consul accepts transactions of 512 KiB, and values in them are Base64. This leaves 12 KiB for the name and the stamp. */
export const consulValueBytesMax = 384_000;
/** Nomad accepts 64 KiB for the names and values of all items. This leaves 1 KiB for the stamp. */
export const nomadItemsBytesMax = 64_512;
