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

/** A phrase for each condition that an event must meet. */
export function describeFilters(filters: Filter[]): string[] {
  return groupAlternatives(filters).map(alternatives => alternatives.map(describeFilter).join(` ${t('filter::or')} `));
}

/** An event must match one filter of each list. Of a key's filters with =, one is enough. */
export function groupAlternatives(filters: Filter[]): Filter[][] {
  return [...new Set(filters.map(filter => filters.find(other => isAlternative(filter, other)) ?? filter))].map(first =>
    filters.filter(other => other === first || isAlternative(first, other)),
  );
}

function isAlternative(a: Filter, b: Filter): boolean {
  return a[0] === b[0] && a[1] === '=' && b[1] === '=';
}

export function escapeKey(key: string): string {
  return key.replace(/[\\,=<>!]|[ \u00a0\u3000]$/g, '\\$&');
}

/** The filter as the API takes it. */
export function filterText([key, operator, value, isExact]: Filter): string {
  const isEscaped = value !== null && (isExact || SPECIAL_TEXT.test(value));
  return `${escapeKey(key)}${operator}${isEscaped ? '\\' : ''}${value}`;
}

/** Adds a filter. A comparison replaces the same one with another number. */
export function withFilter(filters: Filter[], added: Filter): Filter[] {
  const [key, operator, value] = added;
  const isReplaced = (old: Filter): boolean =>
    old[0] === key && old[1] === operator && (!['=', '!='].includes(operator) || old[2] === value);
  return [...filters.filter(old => !isReplaced(old)), added];
}

/** Narrows the filters to one group, which replaces the other allowed values of its key. */
export function withGroup(filters: Filter[], group: Filter): Filter[] {
  return [...filters.filter(old => !isAlternative(old, group)), group];
}

/**
 * Narrows the filters to the events that count toward a share. Adding its values to those of the same key would widen
 * them. If the two have no value in common, the filters' values stay.
 */
export function withShare(filters: Filter[], share: Filter[]): Filter[] {
  const narrowed = groupAlternatives(filters).flatMap(alternatives => {
    const common = alternatives.filter(one => share.some(other => isAlternative(one, other) && one[2] === other[2]));
    return common.length > 0 ? common : alternatives;
  });
  return [...narrowed, ...share.filter(one => !filters.some(other => isAlternative(one, other)))];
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
