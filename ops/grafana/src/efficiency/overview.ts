import { board, buckets } from '../dashboards.js';
import { bars, captioned, rows } from '../panels.js';
import { panel, sql, table, tenant, time, whole } from '../queries.js';
import { count, hours, inHours, inMinutes, minutes, percent } from '../units.js';
import { isOutdated } from './outlook.js';
import { evidence, number, progress, statusDefinition, statuses } from './progress.js';
import { targets, trend } from './trends.js';

/** A project that was abandoned long ago must not hide one that is held up today. */
const urgency = "array_position(ARRAY['review', 'rework', 'stalled', 'moving', 'unreviewed', 'done'], t.status)";

const finish = `(SELECT to_char(finish_p50, 'YYYY-MM-DD') || CASE WHEN ${isOutdated} THEN ', outdated' WHEN f.status = 'late' THEN ', late' WHEN f.status = 'at_risk' THEN ', at risk' ELSE '' END
  FROM pipeline.panel_finish_forecasts f WHERE (f.tenant, f.project_id) = (p.tenant, p.project_id))`;

const toProject = { title: 'View this project', uid: 'pipeline-project', takes: { project: 'project_id' } };

export const overview = board({
  uid: 'pipeline-efficiency',
  title: 'Efficiency: Overview',
  description: 'Progress of all projects: what is done, what is left, and which project needs attention first.',
  folder: 'Efficiency',
  sources: ['postgres'],
  variables: [buckets('day', 'week', 'month')],
  from: 'now-30d',
  panels: [
    captioned({
      title: 'Where should you look first?',
      description: `The project that most needs attention at the end of the time range. ${statusDefinition}`,
      unit: 'string',
      empty: 'No tasks yet',
      width: 24,
      labels: statuses,
      query: table(`
        SELECT status AS "Value", CASE WHEN status IN ('moving', 'done') THEN 'No project is blocked' ELSE coalesce(p.name, t.part) || ': ' || ${evidence} END AS caption
        FROM ${progress("''", 'project')} t LEFT JOIN pipeline.panel_projects p ON p.tenant = ${tenant} AND p.project_id = t.part
        ORDER BY ${urgency}, left_submitted + left_returned DESC LIMIT 1`),
    }),
    trend({
      title: 'How many tasks were submitted?',
      description: 'Tasks submitted or completed for the first time. The time range is extended to whole days.',
      ...count,
      empty: '0',
      value: 'items',
      of: 'work',
    }),
    trend({
      title: 'How many people worked?',
      description: 'People with active time. Automated imports are not counted.',
      ...count,
      empty: '0',
      value: 'active_users',
      of: 'time',
      next: { title: 'People', uid: 'pipeline-people' },
    }),
    trend({
      title: 'How long did they work?',
      description:
        'Active time: 10-second slots with activity, plus pauses of up to 100 s between them. Simultaneous work in two projects counts once.',
      ...hours,
      decimals: 0,
      empty: '0',
      value: inHours('active_time_s'),
      of: 'time',
    }),
    trend({
      title: 'What is the acceptance rate?',
      description: 'The share of reviewed submissions that were accepted, including those that the reviewer fixed.',
      ...percent,
      empty: 'No reviews',
      bad: targets.acceptance,
      value: 'acceptance_rate',
      of: 'tasks',
      next: { title: 'Reviews', uid: 'pipeline-reviews' },
    }),
    rows({
      title: 'Which project needs attention?',
      description:
        'Done: accepted and skipped tasks out of all known tasks, at the end of the time range. Finish: the console’s current forecast, whatever the time range. It counts objects if the project’s plan does. Submitted: tasks submitted or completed for the first time. Acceptance: the share of reviewed submissions that were accepted. Time per task: the median annotation time. Click a name to open the project.',
      unit: 'locale',
      empty: 'No activity in this time range',
      query: table(`
        SELECT p.name AS "Project", t.status AS "Status", ${number('t.done')} || ' of ' || ${number('t.total')} AS "Done", ${finish} AS "Finish", t.left_submitted AS "Awaiting review",
          w.items AS "Submitted", ${inHours('a.active_time_s')} AS "Active time", r.acceptance_rate AS "Acceptance", ${inMinutes('r.task_time_p50_s')} AS "Time per task", p.project_id
        FROM pipeline.panel_projects p LEFT JOIN ${progress("''", 'project')} t ON t.part = p.project_id
        LEFT JOIN ${panel('work', { bucket: whole, split: 'project' })} w ON w.part = p.project_id LEFT JOIN ${panel('time', { bucket: whole, split: 'project' })} a ON a.part = p.project_id
        LEFT JOIN ${panel('tasks', { bucket: whole, split: 'project' })} r ON r.part = p.project_id
        WHERE p.tenant = ${tenant} AND (w.events > 0 OR a.session_time_s > 0 OR t.remaining > coalesce(t.left_to_do, 0)) ORDER BY ${urgency}, t.remaining DESC, 7 DESC NULLS LAST LIMIT 500`),
      units: { 'Active time': hours, Acceptance: percent, 'Time per task': minutes },
      labels: statuses,
      widths: { Project: 220, Status: 190, Finish: 165 },
      height: 8,
      cells: { Project: toProject },
    }),
    bars({
      title: 'Is throughput steady?',
      description:
        'Tasks submitted or completed for the first time, by project. The last bar covers an incomplete period.',
      unit: 'locale',
      empty: 'No tasks were finished in this time range',
      width: 24,
      query: sql(
        `SELECT ${time}, part, items AS "Tasks" FROM ${panel('work', { split: 'project' })} WHERE items > 0 ORDER BY 1, 2`,
      ),
      byPart: true,
    }),
  ],
});
