import { type ReactNode, useRef } from 'react';

import { Button, type ButtonProps } from './button.tsx';

export function FileButton({
  onFiles,
  multiple = false,
  ...button
}: ButtonProps & { readonly multiple?: boolean; readonly onFiles: (files: readonly File[]) => void }): ReactNode {
  const input = useRef<HTMLInputElement>(null);
  return (
    <>
      <Button {...button} onClick={() => input.current!.click()} />
      <input
        ref={input}
        type="file"
        hidden
        multiple={multiple}
        onChange={({ target }) => {
          const files = [...target.files!];
          target.value = '';
          if (files.length > 0) onFiles(files);
        }}
      />
    </>
  );
}
