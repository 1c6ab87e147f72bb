// What the list of projects, the page of one project and the client's page have in common.
import type { ComponentProps, VNode } from 'preact';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { Incomplete } from '../shell/Incomplete';
import { isNearlyComplete } from '../shell/incompleteReasons';
import { formatDate, formatDateTime, formatNumber, formatPercent } from '../ui/format';
import { Banner, type Tone } from '../ui/Messages';

export type Project = Schema<'ProjectProgress'>;

export const REFRESH_MS = 30_000;

export const STATUSES: Record<string, [label: string, tone: Tone]> = {
  late: [t('project::Late'), 'bad'],
  at_risk: [t('At risk'), 'warn'],
  unknown: [t('No forecast'), 'neutral'],
  on_track: [t('On track'), 'good'],
  no_deadline: [t('No deadline'), 'neutral'],
  finished: [t('project::Finished'), 'accent'],
};

export const MEANINGS = {
  tasksDone: t(
    'Tasks that are accepted or skipped. Submitted tasks are done too if the project has no reviews, or if ' +
      'its plan says so.',
  ),
  objectsDone: t(
    'An object is done when a person completes it, even if it is returned or deleted later. In Label ' +
      'Studio, a whole annotation is one object.',
  ),
  left: t("The total minus what is done. The total is the plan's, or else all tasks that the tool has created."),
  waiting: t('Tasks that are submitted and have no verdict yet.'),
  pace: t('The mean number finished on a working day, over the last four weeks. Today and days off are left out.'),
  finish: t(
    'An estimate from the pace of the whole project and of the last week. In tests on past projects, about 70% ' +
      'finished within the range. It assumes the same team and the same total, and skips the days off in the calendar.',
  ),
  work: t('Since the project began.'),
  hours: t('The payable hours since the project began, as on the timesheet.'),
};

/** Without tasks or a total, `done` is always 0 and says nothing. */
export function hasProgress(project: Project): boolean {
  return project.known_tasks > 0 || project.total !== null;
}

export function hasOnlyObjects(project: Project): boolean {
  return project.known_tasks === 0 && !!project.work?.annotations_completed;
}

export function hasWrongUnit(project: Project): boolean {
  return !!project.plan.total_tasks && hasOnlyObjects(project);
}

export function showsProgress(project: Project): boolean {
  return hasProgress(project) && !hasWrongUnit(project);
}

export function isBehind({ status }: Project): boolean {
  return status === 'late' || status === 'at_risk';
}

/** Whether so many days aren't imported yet that the project has no forecast. */
export function awaitsImport({ forecast }: Project): boolean {
  return forecast.code === 'not_imported';
}

/** "Data up to 30 November". */
export function formatDataUntil(date: string | null | undefined): string {
  return t('Data up to {date}', { date: formatDate(date, { month: 'long' }) });
}

/** The status as a label. Without a verdict, it says where the data ends. */
export function statusOf(project: Project): string {
  const { status, data_until } = project;
  return status === 'unknown' && awaitsImport(project)
    ? formatDataUntil(data_until)
    : (STATUSES[status]?.[0] ?? status);
}

/** "1 task" or "823 objects". */
export function formatAmount(n: number, unit: string): string {
  return unit === 'objects'
    ? t('{n, plural, one {# object} other {# objects}}', { n })
    : t('{n, plural, one {# task} other {# tasks}}', { n });
}

/** The headline for projects without tasks or a total, unless they have no work either. */
export function workHeadline(projects: Project[]): string | undefined {
  const objects = projects.reduce((sum, { work }) => sum + (work?.annotations_completed ?? 0), 0);
  const exactHours = projects.reduce((sum, { work }) => sum + (work?.payable_hours ?? 0), 0);
  const hours = Number(exactHours.toFixed(exactHours < 10 ? 1 : 0));
  const amount = formatAmount(objects, 'objects');
  if (!hours) return objects ? t('{amount} done so far', { amount }) : undefined;
  return objects
    ? t('{amount} in {hours, plural, one {# hour} other {# hours}} so far', { amount, hours })
    : t('{hours, plural, one {# hour} other {# hours}} of work so far', { hours });
}

export function formatPace(pace: number | null | undefined): string {
  return formatNumber(pace, (pace ?? 0) < 100 ? 1 : 0);
}

/** The API limits the chance to what the back-tests support. */
export function formatChance(chance: number): string {
  return chance <= 0.1 ? t('at most 10%') : chance >= 0.9 ? t('at least 90%') : formatPercent(chance);
}

/** Nothing for a range of one day, which would repeat the expected finish. */
export function formatRange({ finish_p10: first, finish_p90: last }: Project['forecast']): string | undefined {
  return first === last ? undefined : `${formatDate(first)} – ${formatDate(last)}`;
}

interface OutlookProps extends ComponentProps<typeof Banner> {
  title: string;
  data: Schema<'ProjectOverview'> | Schema<'ProjectForecast'>;
}

/** A page's main answer. While work is missing, it is marked as provisional, has no color and comes with the reasons. */
export function Outlook({ data, ...banner }: OutlookProps): VNode {
  const from = data.tasks_complete_from;
  return (
    <>
      {isNearlyComplete(data.incomplete_reasons) ? (
        <Banner {...banner} />
      ) : (
        <Banner {...banner} tone="neutral" title={t('Provisional · {title}', { title: banner.title })} />
      )}
      <Incomplete
        title={t('Work may be missing, so counts and finish dates may be wrong')}
        reasons={data.incomplete_reasons}
      />
      {from && (
        <Banner tone="warn">
          {t('Work before {time} is missing, because its events have expired.', { time: formatDateTime(from) })}
        </Banner>
      )}
    </>
  );
}
