/** The ciphers of data keys: NIST SP 800-38D and RFC 8439. */
export const cipherNames = ['aes-256-gcm', 'chacha20-poly1305'] as const;

export type CipherName = (typeof cipherNames)[number];
