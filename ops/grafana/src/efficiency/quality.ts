import { board, buckets, projects } from '../dashboards.js';
import { bars, lines, rows } from '../panels.js';
import { panel, project, sql, table, tenant, time } from '../queries.js';
import { placeholder } from './placeholders.js';

export const quality = board({
  uid: 'pipeline-quality',
  title: 'Efficiency: Data quality',
  description:
    'Is the data behind the other dashboards complete and accurate? Events are grouped by time of receipt, and sessions by start time.',
  folder: 'Efficiency',
  sources: ['postgres'],
  variables: [projects(true), buckets('day', 'hour', 'week', 'month')],
  from: 'now-14d',
  panels: [
    bars({
      title: 'Are events arriving?',
      description:
        'Stored events by time of receipt. If there is a gap during working hours, check the tool and Ingest.',
      unit: 'locale',
      empty: 'No events in this time range',
      query: sql(`SELECT ${time}, received AS "Events" FROM ${panel('quality', { project })} ORDER BY 1`),
      next: { title: 'Ingest', uid: 'pipeline-ingest', ofHosts: true },
    }),
    lines({
      title: 'Are events arriving late?',
      description: `The share of events that arrived more than 5 min after they happened. If it is high, the metrics of the last few hours are incomplete. ${placeholder.times}`,
      unit: 'percentunit',
      empty: 'No events in this time range',
      query: sql(`SELECT ${time}, late_share AS "Late" FROM ${panel('quality', { project })} ORDER BY 1`),
    }),
    bars({
      title: 'Which problems did events have?',
      description:
        'Skewed: the sender’s clock was wrong, and the time was corrected. Outliers: durations out of range, which are excluded from sums. Duplicates: sent more than once, counted once. Dead letters: not stored.',
      unit: 'locale',
      empty: 'No problems',
      query: sql(
        `SELECT ${time}, skewed AS "Skewed", outliers AS "Outliers", duplicates AS "Duplicates", dead_letters AS "Dead letters" FROM ${panel('quality', { project })} ORDER BY 1`,
      ),
      next: { title: 'Failures', uid: 'pipeline-failures', ofHosts: true },
    }),
    lines({
      title: 'Do sessions report performance data?',
      description:
        'The share of sessions started in this time range that have a performance event. The Tool experience dashboard does not cover the other sessions.',
      unit: 'percentunit',
      empty: 'No sessions started in this time range',
      max: 1,
      query: sql(`SELECT ${time}, coverage AS "Sessions" FROM ${panel('coverage', { project })} ORDER BY 1`),
      next: { title: 'Tool experience', uid: 'pipeline-tools' },
    }),
    rows({
      title: 'What was never stored?',
      description:
        'Events and requests that Ingest rejected, and events that clients dropped, by reason. Covers all projects.',
      unit: 'locale',
      empty: 'Nothing was rejected or dropped',
      width: 12,
      height: 8,
      query: table(
        `SELECT replace(kind, '_', ' ') AS "What", reason AS "Reason", sum(n)::bigint AS "Count" FROM pipeline.panel_ingest_counts WHERE tenant = ${tenant} AND kind <> 'read_otherwise' AND $__timeFilter(bucket) GROUP BY 1, 2 ORDER BY 3 DESC LIMIT 100`,
      ),
    }),
    rows({
      title: 'Which field values are unrecognized?',
      description:
        'Values of enumerated fields that Pipeline does not recognize, most frequent first. Add a mapping for each to the tool’s adapter.',
      unit: 'locale',
      empty: 'All values are recognized',
      width: 12,
      height: 8,
      query: table(
        `SELECT project_id AS "Project", field AS "Field", word AS "Value", sum(events)::bigint AS "Events" FROM pipeline.unknown_words WHERE tenant = ${tenant} AND ${project} IN ('', project_id) AND day + interval '24 hours' > $__timeFrom() AND day < $__timeTo() GROUP BY 1, 2, 3 ORDER BY 4 DESC LIMIT 100`,
      ),
    }),
  ],
});
