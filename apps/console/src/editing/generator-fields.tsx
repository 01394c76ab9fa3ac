import { randomSecret, secretBytes, type SecretFormat, secretFormats } from '@env-cli/support';
import type { ReactNode } from 'react';

import { type FormFields, Input, Select } from '../controls/fields.tsx';

export function GeneratorFields(): ReactNode {
  const { min, usual, max } = secretBytes;
  return (
    <div className="pair">
      <Select label="Format" name="format" choices={secretFormats} />
      <Input label="Random bytes" name="bytes" type="number" required min={min} max={max} defaultValue={usual} />
    </div>
  );
}

/** A new secret for a valid form with {@link GeneratorFields}. */
export function generatedValue(fields: FormFields): string {
  return randomSecret(fields('format') as SecretFormat, Number(fields('bytes')), (count) =>
    crypto.getRandomValues(new Uint8Array(count)),
  );
}
