// Turns a chart and a limit into a schedule.
import { t } from '../i18n/messages';
import { selectedProject, timeZone } from '../shell/selection';
import { filterText } from './filters';
import { keyName } from './groups';
import { selectEvents, type View } from './view';

/** `max` and `min` are limits of the chart's values. */
export type Condition = 'max' | 'min' | 'stops';

/** Late events alert within these. Four days outlast a weekend offline. */
const WINDOWS = { minute: '2h', hour: '4d', day: '31d', week: '91d' };

/** An erasure deletes the schedules that select its user by one of these. */
const PERSON_KEY = /(^|\.)(user_id|userId|assignee)$/;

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

/**
 * @param limit Minutes for `stops`, and otherwise in the API's unit.
 * @param from The start of the chart. Every sender since then is watched for silence.
 */
export function toSchedule(view: View, condition: Condition, limit: number, from: string): object {
  const { statistic, bucket } = view;
  const selected = selectEvents(view, view.filters);
  const [key] = view.groups;
  const each = key === 'user_id' ? 'user' : key === 'project_id' ? 'project' : key;
  const events = {
    ...selected,
    filter: selected.filter?.length ? selected.filter : undefined,
    each: selected.user_id && each === 'user' ? undefined : each,
  };
  const days = Math.max(7, Math.ceil((Date.now() - Date.parse(from)) / 86_400_000));
  if (condition === 'stops')
    return { cron: '*/5 * * * *', input: { ...events, silent_for: `${limit}m`, window: `${days}d` } };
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

/**
 * A name that no schedule has. Notifications and metrics show it, and no erasure removes it. So it leaves out the
 * filters, and the title of an alert that selects a person.
 */
export function chooseName(view: View, condition: Condition, title: string, taken: { name: string }[]): string {
  const event = slug(view.name ?? view.type ?? '', 36) || 'event';
  const suffix = condition === 'stops' ? 'stops' : `${view.statistic}-${condition === 'max' ? 'high' : 'low'}`;
  const selectsPerson = [...view.filters, ...view.share].some(([key]) => PERSON_KEY.test(key));
  const base = (!selectsPerson && slug(title, 60)) || `${event}-${suffix}`;
  let candidate = base;
  for (let n = 2; taken.some(({ name }) => name === candidate); n++) candidate = `${base}-${n}`;
  return candidate;
}

function slug(text: string, length: number): string {
  return text
    .replace(/[^A-Za-z0-9_-]+/g, '-')
    .replace(/^-+|-+$/g, '')
    .slice(0, length);
}
