const graphemes = new Intl.Segmenter();

/**
 * A contract fake of the runner of GitHub Actions. Each rule names its source in the repository actions/runner.
 * It lacks the encoded forms of masks, such as base64.
 */
export class FakeRunner {
  /** The output that is no command. */
  readonly logged: string[] = [];
  /** The name of each command that was executed. */
  readonly commands = new Set<string>();
  readonly masks = new Set<string>();

  /** ProcessInvoker.cs divides the output of a step at CR and LF. ActionCommandManager.cs tries the form `::` before `##[`. */
  readOutput(output: string): void {
    for (const line of output.split(/[\r\n]/).filter((each) => each !== '')) {
      const [, name, data = ''] = /^\s*::([\w-]+)(?: .*?)?::(.*)$/s.exec(line) ?? [];
      // ActionCommand.cs uses `IndexOf` with the rules of a culture, which matches only whole characters.
      const isFound = name !== undefined && graphemes.segment(`:${data}`).containing(0)!.segment === ':';
      const command = isFound ? name : /##\[([\w-]+)[^\]]*\]/.exec(line)?.[1];
      if (command === undefined) this.logged.push(line);
      else this.commands.add(command);
      if (isFound && name === 'add-mask')
        this.#addMask(data.replaceAll('%0D', '\r').replaceAll('%0A', '\n').replaceAll('%25', '%'));
    }
  }

  /** `AddMaskCommandExtension` warns about a blank mask, and adds each trimmed line of another. */
  #addMask(data: string): void {
    const lines = data.split(/[\r\n]/).map((line) => line.replaceAll(/^\p{White_Space}+|\p{White_Space}+$/gu, ''));
    if (lines.join('') === '') this.logged.push('warning: empty mask');
    else for (const mask of [data, ...lines]) if (mask !== '') this.masks.add(mask);
  }

  /** SecretMasker.cs joins the occurrences of all masks that overlap or touch. */
  masked(text: string): string {
    const isHidden = Array.from({ length: text.length }, () => false);
    for (const mask of this.masks)
      for (let at = text.indexOf(mask); at !== -1; at = text.indexOf(mask, at + 1)) isHidden.fill(true, at, at + mask.length);
    return isHidden.map((hidden, at) => (hidden ? (isHidden[at - 1] ? '' : '***') : text[at])).join('');
  }
}

/** Reads `$GITHUB_ENV` like FileCommandManager.cs. Only a runner on Windows takes CRLF as the end of a line. */
export function variablesOfEnvFile(text: string, { isWindows = false } = {}): [name: string, value: string][] {
  const pieces = text.split(isWindows ? /(\r?\n)/ : /(\n)/);
  const variables: [string, string][] = [];
  for (let at = 0; at < pieces.length; at += 2) {
    if (pieces[at] === '') continue;
    const [, name, operator, rest] = /^(.+?)(=|<<)(.*)$/s.exec(pieces[at]!) ?? [];
    const end = operator === '=' ? at : pieces.findIndex((piece, index) => index > at && piece === rest);
    if (end === -1) throw new Error('the runner rejects the file');
    variables.push([name!, operator === '=' ? rest! : pieces.slice(at + 2, end - 1).join('')]);
    at = end;
  }
  return variables;
}
