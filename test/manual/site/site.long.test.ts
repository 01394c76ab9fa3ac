import { execFile, execFileSync } from 'node:child_process';
import { cpSync, existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';

import { chromiumMissing, launchChromium } from '../../clients/console/browser.ts';
import { describeWhere } from '../../support/capability.ts';
import { questions } from './questions.ts';
import { hostFolder } from './static-host.ts';

const base = '/manual';
const url = `http://site.test${base}/`;
const buildMsMax = 900_000;
const stepMsMax = 90_000;

const samplePage = `# Sample

<!-- hidden -->

<NAME> is {{ one }} or \`{{ two }}\` {three}

## 1. \`http.listen\` & --dry-run

[file](../deploy/member.toml)
`;

describeWhere('the site of the manual', chromiumMissing, () => {
  let clone: string;
  let folder: string;
  let browser: Browser;
  const problems: string[] = [];

  const build = (): Promise<unknown> =>
    promisify(execFile)('npm', ['run', 'docs:site'], { cwd: clone, env: { ...process.env, SITE_BASE: base } });

  async function open(path: string, options: BrowserContextOptions = {}): Promise<Page> {
    const context = await browser.newContext(options);
    context.setDefaultTimeout(stepMsMax);
    context.on('weberror', (event) => problems.push(event.error().message));
    await hostFolder(context, { url, folder }, (problem) => problems.push(problem));
    const page = await context.newPage();
    await page.goto(url + path);
    await page.waitForFunction("document.querySelector('#app').__vue_app__ !== undefined");
    return page;
  }

  beforeAll(async () => {
    clone = mkdtempSync(join(tmpdir(), 'env-cli-site-'));
    folder = join(clone, 'tools/site/dist/html');
    const paths = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], { encoding: 'utf8' });
    for (const path of paths.split('\0').filter(existsSync)) cpSync(path, join(clone, path));
    execFileSync('git', ['init', '--quiet'], { cwd: clone });
    writeFileSync(join(clone, 'docs', 'sample.md'), samplePage);
    await build();
    browser = await launchChromium();
  }, buildMsMax);

  afterEach(async () => {
    for (const context of browser.contexts()) await context.close();
    if (problems.length > 0) throw new Error(problems.splice(0).join('\n'));
  });

  afterAll(async () => {
    await browser?.close();
    rmSync(clone, { recursive: true, force: true });
  });

  test('the site builds without the packages of the project', () => {
    expect([existsSync(join(folder, 'index.html')), existsSync(join(clone, 'node_modules'))]).toEqual([true, false]);
  });

  test('every link and picture of the built site leads to a file and an anchor below the base path', () => {
    const pages = new Map(globSync('**/*.html', { cwd: folder }).map((path) => [path, readFileSync(join(folder, path), 'utf8')]));
    const links = [...pages].flatMap(([path, html]) =>
      [...html.matchAll(/<\w+ [^>]*?\b(?:href|src)="(?!\w+:)([^"]+)"/g)].map(([, href]) => new URL(href!, url + path).href),
    );
    expect(links.length).toBeGreaterThan(1000);
    const dead = [...new Set(links)].filter((link) => {
      const [path = '', anchor] = decodeURI(link)
        .replace(/\/(?=#|$)/, '/index.html')
        .slice(url.length)
        .split('#');
      const isFound = anchor === undefined ? existsSync(join(folder, path)) : pages.get(path)?.includes(` id="${anchor}"`);
      return !link.startsWith(url) || !isFound;
    });
    expect(dead).toEqual([]);
  });

  test('the home page is the README, and the navigation has the parts, groups and pages of the index', async () => {
    const page = await open('');
    const listed = readFileSync('docs/README.md', 'utf8').match(/(?<=^###? ).+|(?<=^\| \[)[^\]]+/gm);
    expect(await page.locator('.VPSidebarItem > .item:not(:has([href$=".proto.html"])) .text').allTextContents()).toEqual(listed);
    expect(await page.locator('main').innerText()).toContain('npm start');
  });

  test("a page keeps braces and angle brackets, has GitHub's anchors, and can link to a source file", async () => {
    const page = await open('docs/sample.html');
    expect(await page.locator('main p').allInnerTexts()).toEqual(['<NAME> is {{ one }} or {{ two }} {three}', 'file']);
    expect(await page.locator('main h2').getAttribute('id')).toBe('1-httplisten----dry-run');
    await page.locator('main p a').click();
    expect(await page.locator('main pre').textContent()).toBe(readFileSync('deploy/member.toml', 'utf8').trimEnd());
  });

  test('the API reference has a heading for every service, method, message and enum', () => {
    const missing = globSync('proto/envcli/v1/*.proto').flatMap((path) => {
      const html = readFileSync(join(folder, `${path}.html`), 'utf8');
      const names = readFileSync(path, 'utf8').match(/(?<=^ *(?:service|rpc|message|enum) )\w+/gm)!;
      return names.filter((name) => !new RegExp(`\\b${name} <a class="header-anchor"`).test(html));
    });
    expect(missing).toEqual([]);
  });

  test('the API reference shows a field with its number, a link to its type, and its comment', async () => {
    const page = await open('proto/envcli/v1/environments.proto.html');
    const row = page.locator('#environment ~ table').first().locator('tr', { hasText: 'variables = 3' });
    expect(await row.locator('td').allInnerTexts()).toEqual(['variables = 3', 'repeated Variable', 'Sorted by name.']);
    expect(await row.locator('a').getAttribute('href')).toBe(`${base}/proto/envcli/v1/environments.proto.html#variable`);
  });

  test.each(['light', 'dark'] as const)('a diagram is shown once, in the %s theme', async (colorScheme) => {
    const page = await open('docs/ARCHITECTURE.html', { colorScheme });
    const picture = page.locator('.diagram').first().locator('img:visible');
    expect(await picture.getAttribute('src')).toContain(`-${colorScheme}.svg`);
    await picture.evaluate((image: { decode(): Promise<void> }) => image.decode());
    expect((await picture.boundingBox())!.width).toBeGreaterThan(200);
  });

  test(
    'no page of the navigation is wider than a phone',
    async () => {
      const width = 360;
      // The layout needs no scripts, and the pages load much faster without them.
      const context = await browser.newContext({ viewport: { width, height: 740 }, javaScriptEnabled: false });
      await hostFolder(context, { url, folder }, (problem) => problems.push(problem));
      const page = await context.newPage();
      const tooWide: string[] = [];
      for (const path of globSync(['*.html', 'docs/*.html', 'docs/!(decisions)/*.html', 'proto/**/*.html'], { cwd: folder })) {
        await page.goto(url + path, { timeout: stepMsMax });
        if ((await page.evaluate<number>('document.documentElement.scrollWidth')) > width) tooWide.push(path);
      }
      expect(tooWide).toEqual([]);
    },
    buildMsMax,
  );

  test.each(questions)('one of the first three search results answers "%s"', async (question, pages) => {
    const page = await open('');
    await page.getByRole('button', { name: 'Search' }).click();
    await page.locator('#localsearch-input').fill(question);
    const results = page.locator('.VPLocalSearchBox a.result');
    const found = await Promise.all([0, 1, 2].map((at) => results.nth(at).getAttribute('href')));
    expect(found).toContainEqual(expect.stringMatching(`/docs/(${pages.join('|')})\\.html`));
  });

  test('the build fails, and names each dead link, each picture from another host and each broken diagram', async () => {
    const links = ['none.md', 'reference/glossary.md#none', '#none', '../deploy/none.yaml', '../deploy/.env'];
    const pictures = ['images/none.png', 'https://other.test/badge.svg'];
    const parts = [...links.map((href) => `[a](${href})`), ...pictures.map((href) => `![a](${href})`), '```mermaid\nnone\n```'];
    writeFileSync(join(clone, 'deploy/.env'), 'IGNORED=by Git\n');
    writeFileSync(join(clone, 'docs', 'sample.md'), parts.join('\n\n'));
    const failed = build();
    for (const name of [...links, ...pictures, 'diagram']) {
      await expect(failed).rejects.toMatchObject({ code: 1, stderr: expect.stringMatching(`sample.md: .* ${name}`) });
    }
  });
});
