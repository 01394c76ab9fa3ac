import { algorithm, type Credential, credentialOf, loadX509, newKeys, serial, type Signer, signerOf, validity } from './x509.ts';

/** The CA is valid longer than the certificates, so that their renewal does not change the trusted CA. */
const authorityDays = 3_650;

export async function createAuthority(): Promise<Credential> {
  return await selfSigned({ name: `CN=env-cli authority ${serial().slice(0, 8)}`, keys: await newKeys() });
}

/** Keeps name and key, so that the old and the new certificate of the CA accept the same certificates. */
export async function renewAuthority(authority: Credential): Promise<Credential> {
  return await selfSigned(await signerOf(authority));
}

async function selfSigned({ name, keys }: Signer): Promise<Credential> {
  const x509 = await loadX509();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serial(),
    name,
    ...validity(authorityDays),
    signingAlgorithm: algorithm,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return await credentialOf(certificate, keys.privateKey);
}
