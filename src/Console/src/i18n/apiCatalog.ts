import { catalogs } from 'virtual:catalogs';
import { CHOICES, LABELS } from '../imports/settings';
import { formatMessage, language } from './messages';
import { createTranslator } from './templates';

export async function loadTranslator(): Promise<(text: string) => string> {
  const catalog = (await catalogs[language]?.api())?.default ?? {};
  const lists = new Intl.ListFormat(language, { style: 'narrow' });
  return createTranslator({
    templates: Object.keys(catalog),
    format: (template, values) => formatMessage(catalog[template] ?? '', values) as string,
    label(parameter) {
      const [name = '', choice] = parameter.split('=');
      return choice === undefined ? (LABELS[name] ?? name) : (CHOICES[name]?.[choice] ?? choice);
    },
    list: items => lists.format(items),
  });
}
