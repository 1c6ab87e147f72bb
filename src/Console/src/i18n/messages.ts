// Messages are written in English, in ICU MessageFormat. See src/Console/README.md#translate-the-console.
import format, { type CompiledMessage, type FormatOptions, type FormatValues } from 'icu-minify/format';
import type { ComponentChildren } from 'preact';

export type Catalog = Record<string, CompiledMessage>;

type Value = string | number;
type Tag = (content: ComponentChildren) => ComponentChildren;

export const ENGLISH = 'en';

/** It is set before the pages' modules are loaded and doesn't change, so constants can hold translated text. */
export let language = ENGLISH;

let catalog: Catalog = {};

const OPTIONS: FormatOptions = {
  formatters: {
    getDateTimeFormat: cached(Intl.DateTimeFormat),
    getNumberFormat: cached(Intl.NumberFormat),
    getPluralRules: cached(Intl.PluralRules),
  },
};

export const { getDateTimeFormat, getNumberFormat } = OPTIONS.formatters;

export function setLanguage(tag: string, messages: Catalog): void {
  [language, catalog] = [tag, messages];
}

/** Translates a message. It must be a string literal, because the build compiles it. */
export function t(message: string, values?: Record<string, Value>): string {
  return rich(message, values) as string;
}

/** Like `t`, for a message with tags, such as `Open <link>People</link>.` */
export function rich(message: string, values?: Record<string, Value | Tag>): ComponentChildren {
  // The build replaces the literal with a pair. Tests that import a module without building it pass the literal.
  const [id, english] = (Array.isArray(message) ? message : ['', message]) as [string, CompiledMessage];
  return formatMessage(catalog[id] ?? english, values);
}

export function formatMessage(message: CompiledMessage, values?: FormatValues<ComponentChildren>): ComponentChildren {
  return format(message, language, values, OPTIONS);
}

/** Creating a formatter takes much longer than using one. */
function cached<Args extends unknown[], Formatter>(
  type: new (...args: Args) => Formatter,
): (...args: Args) => Formatter {
  const formatters = new Map<string, Formatter>();
  return (...args) => {
    const key = JSON.stringify(args);
    if (!formatters.has(key)) formatters.set(key, new type(...args));
    return formatters.get(key) as Formatter;
  };
}
