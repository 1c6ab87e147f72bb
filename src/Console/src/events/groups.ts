import type { Schema } from '../api/client';
import { t } from '../i18n/messages';

export type Report = Schema<'EventSeries'>;
export type Row = Schema<'EventSeriesRow'>;

type NumberColumn = Exclude<keyof Row, 'start' | 'end' | 'group' | 'is_other'>;

export const ATTRIBUTES = new Map([
  ['user_id', t('Person')],
  ['team', t('Team')],
  ['project_id', t('Project')],
  ['tool', t('Tool')],
  ['version', t('Version')],
  ['task_id', t('Task')],
  ['session_id', t('Session')],
  ['event_type', t('Event type')],
]);

/** A field keeps its prefix, so that it can't be mistaken for an attribute or a statistic. */
export function keyName(key: string): string {
  return ATTRIBUTES.get(key) ?? key;
}

export function valueName(report: Report, row: Row, key: string): string {
  const value = row.group[key];
  if (row.is_other) return t('(other)');
  if (value == null) return report.hidden_fields.includes(key) ? t('(hidden or none)') : t('(none)');
  const names = key === 'user_id' ? report.user_names : key === 'project_id' ? report.project_names : {};
  return displayName(names, value);
}

export function displayName(names: Record<string, string>, value: string): string {
  return (Object.hasOwn(names, value) && names[value]) || (value.trim() ? value : `“${value}”`);
}

export function groupId(row: Row): string {
  return JSON.stringify([row.is_other, row.group]);
}

export function highestFirst(rows: Row[], statistic: NumberColumn): Row[] {
  const value = (row: Row): number => row[statistic] ?? -Number.MAX_VALUE;
  return rows.toSorted((a, b) => Number(a.is_other) - Number(b.is_other) || value(b) - value(a) || b.count - a.count);
}
