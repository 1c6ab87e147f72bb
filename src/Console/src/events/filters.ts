import { t } from '../i18n/messages';
import { keyName } from './groups';

export const OPERATORS = { '=': '=', '!=': '≠', '>': '>', '>=': '≥', '<': '<', '<=': '≤' };

/**
 * A key is data.FIELD, or an attribute of the event such as user_id. The value null means that the key has none. An
 * exact value doesn't match other spellings of a boolean or a number.
 */
export type Filter = [key: string, operator: keyof typeof OPERATORS, value: string | null, isExact?: true];

/** The texts that the API would reject, or read as something else, without a backslash. */
const SPECIAL_TEXT = /^[\\=<>!~`\p{Quotation_Mark}\s]|\s$|[ ,;&|]data\.|^(null|none|undefined|\(none\))$/iu;

const OTHER_SPELLING = /^((?!true|false)([Tt][Rr][Uu][Ee]|[Ff][Aa][Ll][Ss][Ee])|-?\d+[.eE][-+.eE\d]+)$/;

/** Selects exactly the events of the group with this value. */
export function groupFilter(key: string, value: string | null): Filter {
  return key.startsWith('data.') && OTHER_SPELLING.test(value ?? '') ? [key, '=', value, true] : [key, '=', value];
}

export function describeFilter([key, operator, value]: Filter): string {
  if (value !== null) return `${keyName(key)} ${OPERATORS[operator]} ${value}`;
  return operator === '='
    ? t('{key} has no value', { key: keyName(key) })
    : t('{key} has a value', { key: keyName(key) });
}

export function escapeKey(key: string): string {
  return key.replace(/[\\,=<>!]|[ \u00a0\u3000]$/g, '\\$&');
}

/** The filter as the API takes it. */
export function filterText([key, operator, value, isExact]: Filter): string {
  const isEscaped = value !== null && (isExact || SPECIAL_TEXT.test(value));
  return `${escapeKey(key)}${operator}${isEscaped ? '\\' : ''}${value}`;
}

/** Adds a filter. It replaces one with the same key and operator, unless both exclude a value. */
export function withFilter(filters: Filter[], added: Filter): Filter[] {
  const [key, operator, value] = added;
  const isReplaced = (old: Filter): boolean =>
    old[0] === key && old[1] === operator && (operator !== '!=' || old[2] === value);
  return [...filters.filter(old => !isReplaced(old)), added];
}

/** The value of a URL parameter. */
export function writeFilters(filters: Filter[]): string | null {
  return filters.length > 0 ? JSON.stringify(filters) : null;
}

export function readFilters(text = '[]'): Filter[] {
  try {
    return (JSON.parse(text) as unknown[][])
      .filter(([, operator]) => Object.hasOwn(OPERATORS, `${operator}`))
      .map(
        ([key, operator, value, isExact]) =>
          [`${key}`, `${operator}`, value === null ? null : `${value}`, ...(isExact ? [true] : [])] as Filter,
      );
  } catch {
    return [];
  }
}

/** A request has one filter, a list of them, or the value of each key. */
export type Conditions = string | string[] | Record<string, unknown> | null;

export function readConditions(conditions?: Conditions): Filter[] {
  return typeof conditions === 'string' || Array.isArray(conditions)
    ? [conditions].flat().flatMap(parseFilter)
    : Object.entries(conditions ?? {}).map(([key, value]) => groupFilter(key, `${value}`));
}

/** The reverse of `filterText`. A text that isn't a filter gives none. */
function parseFilter(text: string): Filter[] {
  const [, key, operator, value] = /^((?:\\.|[^\\=<>!]|!(?!=))+)(!=|[<>]=?|=)(.*)$/s.exec(text) ?? [];
  if (key === undefined || value === undefined) return [];
  const start = [key.replace(/\\(.)/gs, '$1'), operator as Filter[1]] as const;
  if (/[<>]/.test(start[1])) return [[...start, value.trim()]];
  return [value.startsWith('\\') ? [...start, value.slice(1), true] : [...start, value === 'null' ? null : value]];
}
