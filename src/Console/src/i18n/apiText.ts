import { ENGLISH, language } from './messages';

/** Dispatched on `window` when more translations have arrived, so that the page can render again. */
export const API_TEXT_LOADED = 'api-text-loaded';

const translator = onDemand(async () => (await import('./apiCatalog')).loadTranslator());

/** Translates the API's sentences about imports and pay. Unknown ones stay as they are. Call it while rendering. */
export function apiText(text: string): string {
  return translator()?.(text) ?? text;
}

/** The first call starts the download. Until it ends, and if it fails, the text stays English. */
export function onDemand<Value>(load: () => Promise<Value>): () => Value | undefined {
  let value: Value | undefined;
  let isStarted = false;
  return () => {
    if (!isStarted && language !== ENGLISH)
      load()
        .then(loaded => {
          value = loaded;
          dispatchEvent(new Event(API_TEXT_LOADED));
        })
        .catch(() => undefined);
    isStarted = true;
    return value;
  };
}
