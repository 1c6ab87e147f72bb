import { catalogs } from 'virtual:catalogs';
import { ENGLISH, setLanguage } from './messages';

const STORAGE_KEY = 'pipeline.language';

export const LANGUAGES = [ENGLISH, ...Object.keys(catalogs)];

/** The user's choice, or else the first of the browser's languages that the console has. */
const preferred =
  LANGUAGES.find(tag => tag === localStorage.getItem(STORAGE_KEY)) ??
  navigator.languages.map(closestLanguage).find(Boolean) ??
  ENGLISH;

/** If the messages can't be downloaded, the page is shown in English. */
export async function loadLanguage(): Promise<void> {
  const messages = await catalogs[preferred]?.pages().catch(() => undefined);
  if (!messages) return;
  setLanguage(preferred, messages.default);
  document.documentElement.lang = preferred;
}

export function chooseLanguage(tag: string): void {
  localStorage.setItem(STORAGE_KEY, tag);
  location.reload();
}

/** A language's name in that language, such as Deutsch. Chinese is named by its script, as in 简体中文. */
export function languageName(tag: string): string {
  const name = new Intl.DisplayNames(tag, { type: 'language' });
  return name.of(tag.startsWith('zh') ? writtenForm(tag) : tag) ?? tag;
}

function closestLanguage(wanted: string): string | undefined {
  return LANGUAGES.find(tag => tag === wanted) ?? LANGUAGES.find(tag => writtenForm(tag) === writtenForm(wanted));
}

/** The language and script: zh-Hans for zh, zh-CN and zh-SG, but zh-Hant for zh-TW. */
function writtenForm(tag: string): string {
  try {
    const { language, script } = new Intl.Locale(tag).maximize();
    return `${language}-${script}`;
  } catch {
    // Browsers on Linux can report invalid tags, such as en-US@posix.
    return tag;
  }
}
