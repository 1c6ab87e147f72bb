// What the page shows. The URL holds all of it.
import type { Input } from '../api/client';
import { t } from '../i18n/messages';
import { currentUrl, type Params, pageUrl, param } from '../shell/location';
import { periodParams, rangeParams, selectedProject, selectedWindow } from '../shell/selection';
import { formatSignificant } from '../ui/chartScale';
import { escapeKey, type Filter, filterText, groupFilter, readFilters, withGroup, writeFilters } from './filters';
import type { Subject } from './subjects';

export const SERIES = '/api/v1/stats/events/series';
export const ROWS = '/api/v1/stats/events/rows';

export const FIELD_STATISTICS = {
  sum: t('Sum'),
  mean: t('Mean'),
  min: t('Minimum'),
  p50: t('Median'),
  p95: 'p95',
  p99: 'p99',
  max: t('Maximum'),
};

/** These need no field. */
export const COUNTS = { count: t('result::Count'), distinct_count: t('Different values'), share: t('Share') };

export const STATISTICS = { ...COUNTS, ...FIELD_STATISTICS };

const LONG_BUCKETS = { hour: t('Hourly'), day: t('Daily'), week: t('Weekly'), month: t('Monthly') };
export const BUCKETS = { minute: t('By minute'), ...LONG_BUCKETS };

export const GROUP_PARAMS = ['group', 'group2', 'group3'];

export type Statistic = keyof typeof STATISTICS;

export type SeriesQuery = NonNullable<Input<'get', typeof SERIES>['query']>;
export type RowsQuery = NonNullable<Input<'get', typeof ROWS>['query']>;

export interface View extends Subject {
  field?: string;
  statistic: Statistic;
  /** The key whose different values are counted, if that is the statistic. */
  distinct?: string;
  /** What an event must match to count toward the share, if that is the statistic. */
  share: Filter[];
  bucket: keyof typeof BUCKETS;
  groups: string[];
  filters: Filter[];
}

export function readView({ name, type }: Subject): View {
  const [field, share] = [param('field'), readFilters(param('share'))];
  const chosen = readChoice('statistic', field ? STATISTICS : COUNTS) as Statistic | undefined;
  const statistic = chosen && (chosen !== 'share' || share.length > 0) ? chosen : field ? 'mean' : 'count';
  return {
    name,
    type,
    field,
    statistic,
    distinct: statistic === 'distinct_count' ? (param('distinct') ?? 'user_id') : undefined,
    share: statistic === 'share' ? share : [],
    bucket:
      (readChoice('bucket', isOneDay() ? BUCKETS : LONG_BUCKETS) as View['bucket']) ?? (isOneDay() ? 'hour' : 'day'),
    groups: [...new Set(GROUP_PARAMS.flatMap(group => param(group) ?? []))],
    filters: readFilters(param('filter')),
  };
}

export function availableBuckets(): Record<string, string> {
  if (isOneDay()) return BUCKETS;
  return { ...BUCKETS, minute: selectedWindow().to ? t('Every minute (last day)') : t('Every minute (today)') };
}

/** The API has minutes for one day at most, so choosing them also shortens the period. */
export function bucketParams(bucket: string): Params {
  if (bucket !== 'minute' || isOneDay()) return { bucket };
  const { to } = selectedWindow();
  return { bucket, ...(to ? rangeParams(to, to) : periodParams('today')) };
}

/** A share is a percentage with as many digits as other numbers, so that a rare error doesn't show as 0%. */
export function formatStatistic(statistic: Statistic, value: number | null): string {
  return statistic === 'share' && value != null ? `${formatSignificant(100 * value)}%` : formatSignificant(value);
}

export function groupParams(groups: string[]): Params {
  return Object.fromEntries(GROUP_PARAMS.map((name, i) => [name, groups[i]]));
}

/** The address that shows only the events with this value. */
export function filterUrl({ filters }: View, key: string, value: string | null): string {
  if (key === 'project_id') return currentUrl({ project: value });
  return currentUrl({ filter: writeFilters(withGroup(filters, groupFilter(key, value))) });
}

/** The address of the form that analyzes the chart's events, as far back as `from`. Most algorithms take no groups. */
export function analysisUrl(
  { name, type, field, statistic, distinct, share, bucket, filters }: View,
  from?: string | null,
): string {
  return pageUrl('analyses', {
    name,
    type,
    field,
    statistic,
    distinct,
    share: writeFilters(share),
    filter: writeFilters(filters),
    bucket: bucket === 'minute' ? 'hour' : bucket,
    days: from && Math.max(1, Math.floor((Date.now() - Date.parse(from)) / 86_400_000)),
  });
}

/** The API's parameters that select the events. The API takes the person and the project apart from the filters. */
export function selectEvents(
  { name, type }: Subject,
  filters: Filter[],
): Pick<RowsQuery, keyof RowsQuery & keyof SeriesQuery> {
  const isSeparate = ([key, operator]: Filter): boolean => operator === '=' && ['user_id', 'project_id'].includes(key);
  return {
    name,
    type,
    project_id: selectedProject(),
    ...Object.fromEntries(filters.filter(isSeparate).map(([key, , value]) => [key, value])),
    filter: filters.filter(filter => !isSeparate(filter)).map(filterText),
  };
}

/** The API's parameters for the whole window. */
export function toQuery(view: View): SeriesQuery {
  const { field, statistic, distinct, share, groups, filters } = view;
  return {
    ...selectEvents(view, filters),
    value: field,
    distinct,
    share: share.map(filterText),
    group_by: groups.map(escapeKey).join() || undefined,
    top_by: groups.length > 0 && statistic !== 'count' ? statistic : undefined,
    ...selectedWindow(),
  };
}

function isOneDay(): boolean {
  const { period, from, to } = selectedWindow();
  return period ? ['today', 'yesterday'].includes(period) : from === to;
}

function readChoice(name: string, choices: Record<string, string>): string | undefined {
  return Object.keys(choices).find(key => key === param(name));
}
