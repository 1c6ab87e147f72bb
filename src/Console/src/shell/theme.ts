const STORAGE_KEY = 'pipeline.theme';

const prefersDark = matchMedia('(prefers-color-scheme: dark)');

/** Dispatched on `window` when the colors change, so that charts can redraw. */
export const THEME_CHANGED = 'pipeline:theme';

export function isDark(): boolean {
  const chosen = localStorage.getItem(STORAGE_KEY);
  return chosen ? chosen === 'dark' : prefersDark.matches;
}

/** Switching back to the system's theme follows the system again. */
export function toggleTheme(): void {
  if (isDark() !== prefersDark.matches) localStorage.removeItem(STORAGE_KEY);
  else localStorage.setItem(STORAGE_KEY, isDark() ? 'light' : 'dark');
  applyTheme();
}

export function applyTheme(): void {
  document.documentElement.dataset.theme = isDark() ? 'dark' : 'light';
  dispatchEvent(new Event(THEME_CHANGED));
}

prefersDark.addEventListener('change', applyTheme);
