/** The limit of Kubernetes for the sum of all values in a Secret or ConfigMap. */
export const valueBytesMax = 1_048_576;
/** Kubernetes accepts 256 KiB of annotations. One of them lists the names of the variables. */
export const nameBytesMax = 200_000;

/** Kubernetes accepts 253 characters. The copy for a rollback has the suffix `.previous`. */
export const nameLengthMax = 244;
