import { ENGLISH, language } from './messages';

/** Dispatched on `window` when `apiText` starts to return translations, so that the page can render again. */
export const API_TEXT_LOADED = 'api-text-loaded';

let translate = (text: string): string => text;
let download: Promise<void> | undefined;

/** Translates text that the API wrote in English. Call it while rendering. Unknown sentences stay as they are. */
export function apiText(text: string): string {
  void loadApiText();
  return translate(text);
}

/** Downloads the translations once. If that fails, the text stays English. */
function loadApiText(): Promise<void> {
  if (language === ENGLISH) return Promise.resolve();
  download ??= import('./apiCatalog')
    .then(async ({ loadTranslator }) => {
      translate = await loadTranslator();
      dispatchEvent(new Event(API_TEXT_LOADED));
    })
    .catch(() => undefined);
  return download;
}
