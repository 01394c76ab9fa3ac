declare const brand: unique symbol;

/** A primitive type that the compiler distinguishes from others with the same representation. It has no effect at run time. */
export type Brand<T, Name extends string> = T & { readonly [brand]: Name };
