import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { Card } from '../ui/Card';
import { Chart, type Series } from '../ui/Chart';
import { addDays, formatDate, projectName } from '../ui/format';

/** A later deadline would squeeze the work into a corner of the chart. */
const DEADLINE_DAYS_MAX = 365;

interface BurnUpProps {
  forecast: Schema<'ProjectForecast'>;
  namesProject?: boolean;
}

/** The tasks or objects that are done day by day, and how they are expected to grow toward the total. */
export function BurnUp({ forecast, namesProject }: BurnUpProps): VNode {
  const { today, project, history, projection } = forecast;
  const { total, pace, plan, unit } = project;
  const title = unit === 'objects' ? t('Objects done') : t('Tasks done');
  const due = plan.due_date;
  // A flat line would suggest that nothing was done on days that aren't imported yet.
  const lastDay = project.data_until ?? today;
  const done = new Map(history.filter(day => day.date <= lastDay).map(day => [day.date, day.done]));
  const future = new Map(projection.map(day => [day.date, day]));
  const dates = [...new Set([...history.map(day => day.date), ...future.keys()])];
  if (due && due > (dates.at(-1) ?? today) && due <= addDays(today, DEADLINE_DAYS_MAX)) dates.push(due);

  // The forecast starts where the line of finished work ends.
  const expected = (field: 'done_p10' | 'done_p50' | 'done_p90'): Series['values'] =>
    dates.map(date => (date === lastDay ? (done.get(date) ?? project.done) : (future.get(date)?.[field] ?? null)));
  const series: Series[] = [
    { label: t('progress::Done'), kind: 'line', values: dates.map(date => done.get(date) ?? null) },
  ];
  if (future.size > 0) series.push({ label: t('Expected'), kind: 'dashed', values: expected('done_p50') });
  if (total) series.push({ label: t('plan::Total'), kind: 'line', color: 'faint', values: dates.map(() => total) });

  return (
    <Card
      title={
        namesProject
          ? t('{unit, select, objects {Objects} other {Tasks}} done in {project}', {
              unit,
              project: projectName(project),
            })
          : title
      }
      subtitle={
        pace &&
        future.size > 0 &&
        t(
          'The band holds about 70% of the time, and is based on ' +
            '{days, plural, one {# working day} other {# working days}}.',
          { days: pace.working_days },
        )
      }
    >
      <Chart
        description={t('{unit, select, objects {Objects} other {Tasks}} done since {date}, now {done, number}', {
          unit,
          date: formatDate(dates[0]),
          done: project.done,
        })}
        dates={dates}
        series={series}
        band={
          future.size > 0
            ? { label: t('Likely range'), low: expected('done_p10'), high: expected('done_p90') }
            : undefined
        }
        marker={due ? { date: due, label: t('Deadline {date}', { date: formatDate(due) }) } : undefined}
      />
    </Card>
  );
}
