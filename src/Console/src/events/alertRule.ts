// Turns a chart and a limit into a schedule.
import { t } from '../i18n/messages';
import { selectedProject, timeZone } from '../shell/selection';
import { filterText } from './filters';
import { keyName } from './groups';
import { selectEvents, type View } from './view';

/** `max` and `min` are limits of the chart's values. */
export type Condition = 'max' | 'min' | 'stops';

const WINDOWS = { minute: '2h', hour: '2d', day: '28d', week: '84d' };

/** These only rise while their bucket fills. */
const RISING = ['count', 'distinct_count', 'max'];

/** Why a schedule can't watch this chart, if so. */
export function findObstacle({ groups, filters, bucket }: View, condition: Condition): string | undefined {
  const excluded = filters.find(([key, operator]) => operator !== '=' && ['user_id', 'project_id'].includes(key));
  if (excluded)
    return t('An alert cannot leave out values of {key}. Remove that filter.', { key: keyName(excluded[0]) });
  if (groups.length > 1 || groups[0] === 'event_type')
    return t('An alert can watch one grouping, other than the event type. Change the chart.');
  const isFiltered = (name: string): boolean => filters.some(([key]) => key === name);
  if (groups[0] === 'user_id' && !selectedProject() && !isFiltered('project_id'))
    return t('An alert checks each person within a project. Choose a project first.');
  if (groups[0] === 'project_id' && isFiltered('user_id'))
    return t('An alert for one person cannot be split by project. Remove the grouping.');
  if (bucket === 'month' && condition !== 'stops')
    return t('An alert needs an interval of at most a week. Change the chart.');
  return undefined;
}

/** Whether the alert also checks the unfinished bucket. */
export function includesCurrent({ statistic }: View, condition: Condition): boolean {
  return condition === 'max' ? RISING.includes(statistic) : condition === 'min' && statistic === 'min';
}

/** @param limit Minutes for `stops`, and otherwise in the API's unit. */
export function toSchedule(view: View, condition: Condition, limit: number): unknown {
  const { statistic, bucket } = view;
  const selected = selectEvents(view.name, view.filters);
  const [key] = view.groups;
  const each = key === 'user_id' ? 'user' : key === 'project_id' ? 'project' : key;
  const events = {
    ...selected,
    filter: selected.filter?.length ? selected.filter : undefined,
    each: selected.user_id && each === 'user' ? undefined : each,
  };
  if (condition === 'stops') return { cron: '*/5 * * * *', input: { ...events, silent_for: `${limit}m` } };
  const isCurrent = includesCurrent(view, condition);
  return {
    algorithm: 'threshold',
    parameters: { [condition]: limit },
    // A finished bucket changes only if events are late.
    cron: isCurrent || bucket === 'minute' ? '*/5 * * * *' : bucket === 'hour' ? '5,35 * * * *' : '5 * * * *',
    time_zone: timeZone(),
    recent_buckets: bucket === 'minute' ? 10 : 1,
    input: {
      ...events,
      metric: statistic,
      value: ['count', 'distinct_count', 'share'].includes(statistic) ? undefined : view.field,
      distinct: view.distinct,
      share: statistic === 'share' ? view.share.map(filterText) : undefined,
      bucket,
      window: WINDOWS[bucket as keyof typeof WINDOWS],
      include_current: isCurrent || undefined,
    },
  };
}

/** A name that no schedule has. It leaves out the values of filters, which may be personal data. */
export function chooseName({ name, statistic }: View, condition: Condition, taken: string[]): string {
  const event =
    name
      .replace(/[^A-Za-z0-9_-]+/g, '-')
      .replace(/^-+|-+$/g, '')
      .slice(0, 36) || 'event';
  const base =
    condition === 'stops' ? `${event}-stops` : `${event}-${statistic}-${condition === 'max' ? 'high' : 'low'}`;
  let candidate = base;
  for (let n = 2; taken.includes(candidate); n++) candidate = `${base}-${n}`;
  return candidate;
}
