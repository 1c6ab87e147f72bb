import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { Card } from '../ui/Card';
import { Chart, type Series } from '../ui/Chart';
import { addDays, formatCount, formatDate, formatNumber } from '../ui/format';

/** A later deadline would squeeze the work into a corner of the chart. */
const DEADLINE_DAYS_MAX = 365;

/** The tasks that are done day by day, and how they are expected to grow toward the total. */
export function BurnUp({ title, forecast }: { title: string; forecast: Schema<'ProjectForecast'> }): VNode {
  const { today, project, history, projection } = forecast;
  const { total, pace, plan } = project;
  const due = plan.due_date;
  const done = new Map(history.map(day => [day.date, day.done]));
  const future = new Map(projection.map(day => [day.date, day]));
  const dates = [...new Set([...done.keys(), ...future.keys()])];
  if (due && due > (dates.at(-1) ?? today) && due <= addDays(today, DEADLINE_DAYS_MAX)) dates.push(due);

  // The forecast starts where the line of finished tasks ends.
  const expected = (field: 'done_p10' | 'done_p50' | 'done_p90'): Series['values'] =>
    dates.map(date => (date === today ? project.done : (future.get(date)?.[field] ?? null)));
  const series: Series[] = [{ label: 'Done', kind: 'area', values: dates.map(date => done.get(date) ?? null) }];
  if (future.size > 0) series.push({ label: 'Expected', kind: 'dashed', values: expected('done_p50') });
  if (total) series.push({ label: 'Total', kind: 'dashed', color: 'muted', values: dates.map(() => total) });

  return (
    <Card
      title={title}
      subtitle={
        pace &&
        future.size > 0 &&
        `The band is the 80% range, based on ${formatCount(pace.working_days, 'working day')}.`
      }
    >
      <Chart
        description={`Tasks done since ${formatDate(dates[0])}, now ${formatNumber(project.done)}`}
        dates={dates}
        series={series}
        band={
          future.size > 0 ? { label: 'Likely range', low: expected('done_p10'), high: expected('done_p90') } : undefined
        }
        marker={due ? { date: due, label: `Deadline ${formatDate(due)}` } : undefined}
      />
    </Card>
  );
}
