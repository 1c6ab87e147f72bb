// What the page shows. The URL holds all of it.
import type { Input } from '../api/client';
import { t } from '../i18n/messages';
import { currentUrl, type Params, param } from '../shell/location';
import { selectedProject, selectedWindow } from '../shell/selection';

export const SERIES = '/api/v1/stats/events/series';

export const STATISTICS = {
  count: t('result::Count'),
  sum: t('Sum'),
  mean: t('Mean'),
  min: t('Minimum'),
  p50: t('Median'),
  p95: 'p95',
  max: t('Maximum'),
};

export const BUCKETS = { hour: t('Hourly'), day: t('Daily'), week: t('Weekly'), month: t('Monthly') };

export const GROUP_PARAMS = ['group', 'group2', 'group3'];

export type Statistic = keyof typeof STATISTICS;

/** A key is data.FIELD, or an attribute of the event such as user_id. */
export interface View {
  name: string;
  field?: string;
  statistic: Statistic;
  bucket: keyof typeof BUCKETS;
  groups: string[];
  filters: Record<string, string>;
}

export function readView(name: string): View {
  const field = param('field');
  const { period, from, to } = selectedWindow();
  const isOneDay = period ? ['today', 'yesterday'].includes(period) : from === to;
  return {
    name,
    field,
    statistic: field ? (readChoice('statistic', STATISTICS) ?? 'mean') : 'count',
    bucket: readChoice('bucket', BUCKETS) ?? (isOneDay ? 'hour' : 'day'),
    groups: [...new Set(GROUP_PARAMS.flatMap(group => param(group) ?? []))],
    filters: readFilters(),
  };
}

export function groupParams(groups: string[]): Params {
  return Object.fromEntries(GROUP_PARAMS.map((name, i) => [name, groups[i]]));
}

/** Without a value, the address removes the filter. */
export function filterUrl({ filters }: View, key: string, value?: string): string {
  if (key === 'project_id') return currentUrl({ project: value });
  const filter = JSON.stringify({ ...filters, [key]: value });
  return currentUrl({ filter: filter === '{}' ? null : filter });
}

/** The API's parameters for the whole window. */
export function toQuery({ name, field, groups, filters }: View): Input<'get', typeof SERIES>['query'] {
  const { user_id, ...others } = filters;
  return {
    ...selectedWindow(),
    project_id: selectedProject(),
    user_id,
    name,
    value: field,
    group_by: groups.map(escapeKey).join() || undefined,
    filter: Object.entries(others).map(([key, value]) => `${escapeKey(key)}=${value}`),
  };
}

function escapeKey(key: string): string {
  return key.replace(/[\\,=]/g, '\\$&');
}

function readChoice<Key extends string>(name: string, choices: Record<Key, string>): Key | undefined {
  return Object.keys(choices).find((key): key is Key => key === param(name));
}

function readFilters(): View['filters'] {
  try {
    const entries = Object.entries(JSON.parse(param('filter') ?? '{}'));
    return Object.fromEntries(entries.map(([key, value]) => [key, `${value}`]));
  } catch {
    return {};
  }
}
