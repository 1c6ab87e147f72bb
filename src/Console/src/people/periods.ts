// What People and the person's page show of a period and the one before it.
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { formatWindow } from '../ui/format';

type Work = Schema<'Workload'> | Schema<'MetricValues'> | null | undefined;
type Metric = keyof Schema<'Workload'> & keyof Schema<'MetricValues'>;

const WORK: Metric[] = ['active_time_s', 'annotations_completed', 'tasks_submitted', 'tasks_reviewed'];

/** The API reports 0 for what a source doesn't record, so a metric that is 0 in every period is left out. */
export function isSupplied(metric: Metric, ...periods: Work[]): boolean {
  return periods.some(work => work?.[metric]);
}

/** Names the previous period only if it has work to compare with. */
export function formatPeriods(
  { window, previous_window }: Schema<'PeopleSummary'> | Schema<'UserSummary'>,
  previous: Work,
): string {
  const period = formatWindow(window);
  return previous_window && WORK.some(metric => isSupplied(metric, previous))
    ? t('{period}, compared with {previous}', { period, previous: formatWindow(previous_window) })
    : period;
}
