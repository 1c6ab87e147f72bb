import { catalogs } from 'virtual:catalogs';
import { formatMessage, language } from './messages';

export async function loadTranslator(): Promise<(text: string) => string> {
  const catalog = (await catalogs[language]?.api())?.default ?? {};
  return text => formatMessage(catalog[text] ?? text) as string;
}
