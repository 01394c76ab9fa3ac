const themeKey = 'env-cli.theme';

export function applyTheme(): void {
  document.documentElement.dataset['theme'] = localStorage.getItem(themeKey) ?? 'system';
}

export function chooseTheme(theme: 'light' | 'dark' | 'system'): void {
  localStorage.setItem(themeKey, theme);
  applyTheme();
}
