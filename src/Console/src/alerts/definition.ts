// Reads the definition of a saved schedule: what it watches, and the chart that shows it.
import {
  type Conditions,
  describeFilter,
  describeFilters,
  type Filter,
  groupFilter,
  readConditions,
  writeFilters,
} from '../events/filters';
import { keyName } from '../events/groups';
import { subjectName } from '../events/subjects';
import { BUCKETS, STATISTICS, type Statistic } from '../events/view';
import { getNumberFormat, language, t } from '../i18n/messages';
import { pageUrl } from '../shell/location';
import { periodParams, timeZone } from '../shell/selection';
import { formatList } from '../ui/format';
import type { Schedule } from './states';

export interface Definition {
  title?: string;
  time_zone?: string | null;
  parameters?: Record<string, unknown>;
  input: Partial<Record<TextField, string>> & {
    filter?: Conditions;
    share?: Conditions;
    value?: string | string[];
    group_by?: string | string[];
  };
}

type TextField = 'name' | 'type' | 'metric' | 'distinct' | 'bucket' | 'each' | 'project_id' | 'user_id' | 'silent_for';

const UNIT_MINUTES: Record<string, number> = { m: 1, h: 60, d: 1440 };

/** A schedule from the file has an outline instead, unless it could name a person. */
export function readDefinition(schedule: Schedule): Definition | null {
  return (schedule.definition ?? schedule.outline) as Definition | null;
}

export function isShare(schedule: Schedule): boolean {
  // Not translated: the API's label.
  return schedule.metric.startsWith('share of ');
}

/** A limit keeps its digits, because 99.999% isn't 100%. */
export function formatExact(value: number, isPercentage: boolean): string {
  const style = isPercentage ? 'percent' : 'decimal';
  return getNumberFormat(language, { style, maximumSignificantDigits: 12 }).format(value);
}

export function toMinutes(duration: string): number {
  return Number.parseInt(duration, 10) * (UNIT_MINUTES[duration.slice(-1)] ?? 1);
}

/** Phrases for the statistic, the limits, the filters and the groups. */
export function describeSchedule(schedule: Schedule): string[] {
  const definition = readDefinition(schedule);
  if (!definition) return [schedule.metric];
  const { input, parameters } = definition;
  const zone = definition.time_zone ?? 'UTC';
  const limit = (side: string): string | false =>
    schedule.algorithm === 'threshold' &&
    typeof parameters?.[side] === 'number' &&
    formatExact(parameters[side], isShare(schedule));
  const [max, min, key] = [limit('max'), limit('min'), groupKey(definition)];
  const rule = input.silent_for
    ? [t('No event for {count, plural, one {# minute} other {# minutes}}', { count: toMinutes(input.silent_for) })]
    : [
        readsEvents(definition) ? describeStatistic(definition) : schedule.metric,
        BUCKETS[schedule.bucket as keyof typeof BUCKETS],
        hasDays(schedule) && zone !== timeZone() && t('Days in {zone}', { zone }),
        max && t('Above {limit}', { limit: max }),
        min && t('Below {limit}', { limit: min }),
        schedule.algorithm !== 'threshold' && schedule.algorithm,
      ];
  return [
    readsEvents(definition) && subjectName(input),
    ...rule,
    input.project_id && describeFilter(['project_id', '=', input.project_id]),
    ...describeFilters(readFilters(definition)),
    key && t('For each {key}', { key: keyName(key) }),
    ...[input.group_by ?? []].flat().map(column => t('Grouped by {keys}', { keys: keyName(column) })),
  ].filter(part => typeof part === 'string');
}

/** The address of the chart under Events, if the schedule queries events. */
export function chartUrl(schedule: Schedule): string | undefined {
  const definition = readDefinition(schedule);
  if (!definition || !readsEvents(definition)) return undefined;
  const { input } = definition;
  const statistic = readMetric(definition);
  const bucket = input.silent_for ? 'day' : schedule.bucket;
  const period = { minute: 'today', hour: 'last_7_days', week: 'last_90_days' }[bucket ?? ''] ?? 'last_30_days';
  return pageUrl('events', {
    ...periodParams(period),
    name: input.name,
    type: input.type,
    field: [input.value].flat()[0],
    statistic: statistic === 'values' ? 'max' : statistic,
    distinct: input.distinct,
    share: writeFilters(readConditions(input.share)),
    bucket,
    group: groupKey(definition) ?? [input.group_by].flat()[0],
    filter: writeFilters(readFilters(definition)),
    project: input.project_id,
  });
}

function readsEvents({ input }: Definition): boolean {
  return Boolean(input.name ?? input.type);
}

/** The API infers a metric that is left out. */
function readMetric({ input }: Definition): string {
  return input.metric ?? (readConditions(input.share).length ? 'share' : input.distinct ? 'distinct_count' : 'count');
}

function describeStatistic(definition: Definition): string {
  const [{ input }, metric] = [definition, readMetric(definition)];
  if (metric === 'share')
    return t('Share with {filter}', { filter: describeFilters(readConditions(input.share)).join(', ') });
  const statistic = STATISTICS[metric as Statistic] ?? t("Each event's value");
  const key = formatList([input.distinct ?? input.value ?? []].flat().map(keyName));
  return key ? t('{statistic} of {key}', { statistic, key }) : statistic;
}

function hasDays({ bucket }: Schedule): boolean {
  return bucket === 'day' || bucket === 'week';
}

function groupKey({ input: { each } }: Definition): string | undefined {
  return each === 'user' || each === 'project' ? `${each}_id` : each;
}

function readFilters({ input }: Definition): Filter[] {
  return [...readConditions(input.filter), ...(input.user_id ? [groupFilter('user_id', input.user_id)] : [])];
}
