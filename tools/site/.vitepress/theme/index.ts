import type { Theme } from 'vitepress';
import DefaultTheme from 'vitepress/theme';

import { search } from '../../src/search.ts';
// oxlint-disable-next-line import/no-unassigned-import -- a style sheet has no exports
import './site.css';

export default {
  extends: DefaultTheme,
  enhanceApp({ siteData }) {
    // VitePress sends the functions of its configuration to the browser as text, which loses their imports.
    siteData.value = { ...siteData.value, themeConfig: { ...siteData.value.themeConfig, search } };
  },
} satisfies Theme;
