import { catalogs } from 'virtual:catalogs';
import { onDemand } from './apiText';
import { language } from './messages';

const codes = onDemand(async () => (await catalogs[language]?.codes())?.default);

/** The translation for a code or a name of the API. There is none in English. Call it while rendering. */
export function codeText(kind: string, code: string): string | undefined {
  return codes()?.[`${kind}:${code}`];
}
