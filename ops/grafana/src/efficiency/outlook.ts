// The forecast that the console shows, as Processors stored it.
import { captioned, type Labels } from '../panels.js';
import { project, table, tenant } from '../queries.js';
import { number } from './progress.js';

const statuses: Labels = {
  late: { text: 'Late', color: 'red' },
  at_risk: { text: 'At risk', color: 'orange' },
  unknown: { text: 'No forecast', color: 'text' },
  on_track: { text: 'On track', color: 'green' },
  no_deadline: { text: 'No deadline', color: 'text' },
  finished: { text: 'Finished', color: 'green' },
};

/** The selected project, or the most urgent one. */
const selected = `pipeline.panel_finish_forecasts WHERE tenant = ${tenant} AND ${project} IN ('', project_id)
  ORDER BY array_position(ARRAY['${Object.keys(statuses).join("', '")}'], status), due_date, finish_p50, name, project_id LIMIT 1`;

const date = (column: string): string => `to_char(${column}, 'Mon FMDD, YYYY')`;

export const isOutdated = "computed_at < now() - interval '1 hour'";

/** Parts that are null are left out. */
const caption = (...parts: string[]): string =>
  `concat_ws(' · ', CASE WHEN ${isOutdated} THEN 'Outdated' END, CASE ${project} WHEN '' THEN name END, ${parts.join(', ')}) AS caption`;

const shared = { unit: 'string', empty: 'No forecast yet', width: 12 };

const source =
  'This is the console’s current forecast, whatever the time range. It uses the project’s plan and the team’s calendar. “All” shows the most urgent project.';

export const deadlineStatus = captioned({
  ...shared,
  title: 'Is the project on track?',
  description: `The chance of meeting the deadline is below 50% if a project is late, and below 80% if it is at risk. ${source}`,
  labels: statuses,
  query: table(`
    SELECT status AS "Value", ${caption(
      `${number('done')} || coalesce(' of ' || ${number('total')}, '') || CASE unit WHEN 'objects' THEN ' objects done' ELSE ' done' END`,
      `'due ' || ${date('due_date')}`,
      "CASE WHEN on_time_chance = 0 THEN 'deadline passed' WHEN on_time_chance <= 0.1 THEN 'at most 10% chance' WHEN on_time_chance >= 0.9 THEN 'at least 90% chance' ELSE round(100 * on_time_chance) || '% chance' END",
    )} FROM ${selected}`),
});

export const finishDate = captioned({
  ...shared,
  title: 'When will it be finished?',
  description: `The expected finish date, based on the pace of the whole project and of the last week. Its range holds about 70% of the time. ${source}`,
  query: table(`
    SELECT CASE code WHEN 'nothing_left' THEN 'Finished' WHEN 'no_total' THEN 'Needs a plan' WHEN 'no_progress' THEN 'No recent progress'
      WHEN 'not_imported' THEN 'Not imported yet' WHEN 'too_little_history' THEN 'Too little history' ELSE ${date('finish_p50')} END AS "Value", ${caption(
        `coalesce('Likely ' || ${date('finish_p10')} || ' to ' || ${date('finish_p90')}, 'No expected date')`,
        "round(per_day::numeric, 1) || ' ' || unit || ' per day'",
      )} FROM ${selected}`),
  next: { title: 'Forecast', uid: 'pipeline-forecast', keeps: ['project'] },
});
