import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { pageUrl } from '../shell/location';
import { PERIODS, selectedProject, selectedWindow } from '../shell/selection';
import { Card } from '../ui/Card';
import { Chart } from '../ui/Chart';
import { formatHours, formatNumber, formatWindow, localDate } from '../ui/format';
import { Empty, Load } from '../ui/Messages';
import { Change, Stat, Stats } from '../ui/Stat';

const METRICS = [
  ['Hours', 'active_time_s', formatHours],
  ['Submitted', 'tasks_submitted', formatNumber],
  ['Returned', 'tasks_returned', formatNumber],
  ['Reviewed', 'tasks_reviewed', formatNumber],
] as const;

/** The selected period beside the previous one, and its hours by day. */
export function PeriodWork({ summary }: { summary: Schema<'UserSummary'> }): VNode {
  const { user_id, current, previous, previous_window } = summary;
  const selected = selectedWindow();
  const query = { ...selected, project_id: selectedProject(), bucket: 'day' };
  const days = useQuery('/api/v1/events/stats/{user_id}', { path: { user_id }, query });
  const comparison = previous_window ? `, compared with ${formatWindow(previous_window)}` : '';
  return (
    <div class="person-card">
      <Card
        title={PERIODS[selected.period ?? ''] ?? 'Selected period'}
        subtitle={formatWindow(summary.window) + comparison}
        actions={
          <a class="button" href={pageUrl('timesheet', { user: user_id, period: selected.period })}>
            Open timesheet
          </a>
        }
      >
        <Stats>
          {METRICS.map(([label, metric, format]) => (
            <Stat
              key={metric}
              label={label}
              metric={metric}
              value={
                <>
                  {format(current[metric])}
                  {metric === 'tasks_returned' && (
                    <span class="muted small"> of {formatNumber(current.tasks_judged)} judged</span>
                  )}
                </>
              }
              note={
                previous && <Change current={current[metric] ?? 0} previous={previous[metric] ?? 0} format={format} />
              }
            />
          ))}
        </Stats>
        {current.active_time_s ? (
          <Load query={days}>{({ series }) => series && series.length > 1 && <HoursChart days={series} />}</Load>
        ) : (
          <Empty title="No active time in this period">Choose another period at the top of the page.</Empty>
        )}
      </Card>
    </div>
  );
}

function HoursChart({ days }: { days: Schema<'BucketStatistics'>[] }): VNode {
  return (
    <Chart
      description="Hours by day. The timesheet has each day's payable hours as a table."
      dates={days.map(day => localDate(day.start))}
      series={[{ label: 'Hours by day', kind: 'bars', values: days.map(day => (day.active_time_s ?? 0) / 3600) }]}
      format={hours => formatNumber(hours, 2)}
    />
  );
}
