import { board, buckets, projects } from '../dashboards.js';
import { captioned, figure, heatmap, rows } from '../panels.js';
import { bucket, project as of, panel, peopleNames, table, whole, zone } from '../queries.js';
import { hours, inHours, inMinutes, minutes, percent, rate } from '../units.js';
import { placeholder } from './placeholders.js';
import { acceptanceHigh, acceptanceLow } from './verdicts.js';

const asked = { project: of, split: 'person' as const };

const toPerson = {
  title: 'View this person',
  uid: 'pipeline-annotator',
  keeps: ['project'],
  takes: { person: 'user_id' },
};

const tasks = panel('tasks', { ...asked, bucket: whole });
const everybody = `${panel('pace', { ...asked, bucket: whole })} p LEFT JOIN ${tasks} t USING (part)`;
const units = { 'Active time': hours, Acceptance: percent, 'Time per task': minutes, 'Objects per hour': rate };
const median = (value: string) => `percentile_cont(0.5) WITHIN GROUP (ORDER BY ${value})`;

/** Buckets with the same heading would share a column. A link from another dashboard can bring hours. */
const heading = `to_char(starts AT TIME ZONE (SELECT pipeline.panel_zone(${zone})), CASE WHEN ${bucket} = 'hour' THEN 'MM/DD HH24' WHEN ${bucket} = 'month' THEN 'YY-MM'
  WHEN $__timeTo()::timestamptz - $__timeFrom() > interval '350 days' THEN 'YY/MM/DD' ELSE 'MM/DD' END)`;

export const people = board({
  uid: 'pipeline-people',
  title: 'Efficiency: People',
  description:
    'Who might need help, more time or different work? Speed is shown next to quality. These metrics are not a performance score.',
  folder: 'Efficiency',
  sources: ['postgres'],
  variables: [projects(true), buckets('day', 'week', 'month')],
  from: 'now-30d',
  panels: [
    captioned({
      title: 'Who might need help?',
      description:
        'People whose entire 95% confidence interval for acceptance is below the team’s rate, so chance is an unlikely cause. Shows the three lowest.',
      unit: 'string',
      empty: 'No reviews',
      width: 10,
      color: 'orange',
      labels: { 'Nobody stands out': { color: 'green' } },
      query: table(`
        WITH judged AS (SELECT part, acceptance_rate, ${acceptanceHigh} AS high, sum(tasks_judged - tasks_returned) OVER () / sum(tasks_judged) OVER () AS team FROM ${tasks} WHERE tasks_judged > 0)
        SELECT coalesce(array_to_string((array_agg(coalesce(n.name, part) ORDER BY acceptance_rate) FILTER (WHERE high < team))[1:3], ', '), 'Nobody stands out') AS "Value",
          'Clearly below the team’s ' || round(100 * team) || '% acceptance: ' || count(*) FILTER (WHERE high < team) || ' of ' || count(*) || ' people' AS caption
        FROM judged LEFT JOIN ${peopleNames} ON n.user_id = part GROUP BY team`),
    }),
    figure({
      title: 'What is the team’s median?',
      description: 'The median of each column in the table below. People without a value in a column are ignored.',
      unit: 'none',
      empty: '–',
      width: 14,
      query: table(`
        SELECT ${median(inHours('p.active_time_s'))} AS "Active time", ${median('acceptance_rate')} AS "Acceptance", ${median(inMinutes('task_time_p50_s'))} AS "Time per task",
          ${median('nullif(annotations_per_hour, 0)')} AS "Objects per hour" FROM ${everybody}`),
      units,
    }),
    rows({
      title: 'How is each person doing?',
      description:
        'Active time excludes pauses longer than 100 s. Reviewed: the person’s submissions that were reviewed. Acceptance: the share of those that were not returned. Likely range: its 95% confidence interval. Time per task: the median annotation time. Reviews given: reviews of other people’s work. Tasks differ between projects, so compare people within one project.',
      unit: 'locale',
      empty: 'No work in this time range',
      height: 12,
      query: table(`
        SELECT coalesce(n.name, p.part) AS "Person", ${inHours('p.active_time_s')} AS "Active time", t.tasks_submitted AS "Submitted", t.tasks_judged AS "Reviewed", t.tasks_returned AS "Returned",
          t.acceptance_rate AS "Acceptance", round(100 * ${acceptanceLow}) || '–' || round(100 * ${acceptanceHigh}) || '%' AS "Likely range", ${inMinutes('t.task_time_p50_s')} AS "Time per task",
          nullif(p.annotations_per_hour, 0) AS "Objects per hour", t.tasks_reviewed AS "Reviews given", p.part AS user_id
        FROM ${everybody} LEFT JOIN ${peopleNames} ON n.user_id = p.part ORDER BY 2 DESC LIMIT 1000`),
      units,
      cells: { Person: toPerson },
    }),
    heatmap({
      title: 'How many hours did each person work?',
      description: `Active hours of the 100 most active people, newest day first. Days without any work are omitted. Simultaneous work in two projects counts once. ${placeholder.hours}`,
      ...rate,
      empty: 'No work in this time range',
      height: 12,
      query: table(`
        WITH worked AS (SELECT starts, part, active_time_s FROM ${panel('time', asked)} WHERE active_time_s > 0)
        SELECT coalesce(n.name, part) AS "Person", bucket AS "Bucket", ${inHours('active_time_s')} AS "Value"
        FROM (SELECT part, sum(active_time_s) AS total FROM worked GROUP BY 1 ORDER BY 2 DESC LIMIT 100) AS people CROSS JOIN (SELECT DISTINCT starts, ${heading} AS bucket FROM worked) AS buckets
        LEFT JOIN worked USING (part, starts) LEFT JOIN ${peopleNames} ON n.user_id = part ORDER BY starts DESC, total DESC`),
    }),
    rows({
      title: 'Whose work is returned most often?',
      description:
        'The share of reviewed submissions that were returned, for people with at least five reviewed submissions. Sorted by “At least”, the lower bound of the 95% confidence interval, so that a few unlucky reviews do not put someone at the top. A high rate calls for a conversation or better examples, not for more speed.',
      unit: 'locale',
      empty: 'Nobody has five reviewed submissions yet',
      height: 8,
      query: table(
        `SELECT coalesce(n.name, part) AS "Person", 1 - acceptance_rate AS "Return rate", 1 - ${acceptanceHigh} AS "At least", tasks_returned AS "Returned", tasks_judged AS "Reviewed", part AS user_id FROM ${tasks} LEFT JOIN ${peopleNames} ON n.user_id = part WHERE tasks_judged >= 5 ORDER BY 3 DESC, 2 DESC LIMIT 1000`,
      ),
      units: { 'Return rate': percent, 'At least': percent },
      gauge: 'Return rate',
      cells: { Person: toPerson },
      next: { title: 'Reviews', uid: 'pipeline-reviews', keeps: ['project'] },
    }),
  ],
});
