import { board, buckets, projects, tools as toolList } from '../dashboards.js';
import { lines, rows } from '../panels.js';
import { hole, influxql, panel, project, sql, table, time, tool, whole } from '../queries.js';
import { count, percent, rate, seconds } from '../units.js';

const asked = { project, tool };

/** InfluxQL can't decode a value. `regex` is the only format in which no id can end its literal. "All" is two quotes. */
const inProject = `("project_id" =~ /^${hole('project:regex')}$/ OR '${hole('project:percentencode')}' = '%27%27')`;

export const tools = board({
  uid: 'pipeline-tools',
  title: 'Efficiency: Tool experience',
  description: 'Is the annotation tool slowing people down?',
  folder: 'Efficiency',
  sources: ['postgres', 'influx'],
  variables: [projects(), toolList(), buckets('day', 'week', 'month', 'hour')],
  from: 'now-14d',
  panels: [
    rows({
      title: 'Which tools are slow or failing?',
      description:
        'For each tool: the 95th percentile of load, frame switch and save times, the 5th percentile of the frame rate, the save success rate, and the number of errors.',
      ...seconds,
      empty: 'No tool was used in this time range',
      height: 7,
      query: table(`
        SELECT part AS "Tool", load_p95_ms / 1000 AS "Load", frame_switch_p95_ms / 1000 AS "Next frame", save_p95_ms / 1000 AS "Save", fps_p5 AS "Frame rate", save_success_rate AS "Saved", errors AS "Errors", events AS "Events"
        FROM ${panel('work', { ...asked, bucket: whole, split: 'tool' })} WHERE part <> '' ORDER BY events DESC LIMIT 100`),
      units: { 'Frame rate': rate, Saved: { ...percent, decimals: 1 }, Errors: count, Events: count },
    }),
    lines({
      title: 'How long do people wait for the tool?',
      description: 'The 95th percentile of load, frame switch and save times. Accurate to within 1%.',
      unit: 'ms',
      empty: 'The tool does not report these durations',
      query: sql(
        `SELECT ${time}, load_p95_ms AS "Load", frame_switch_p95_ms AS "Next frame", save_p95_ms AS "Save" FROM ${panel('work', asked)} ORDER BY 1`,
      ),
    }),
    lines({
      title: 'Is rendering smooth?',
      description: 'The median and the 5th percentile of frames per second. Below 24, motion looks choppy.',
      unit: 'none',
      empty: 'The tool does not report frame rates',
      query: sql(
        `SELECT ${time}, fps_p50 AS "Median", fps_p5 AS "5th percentile" FROM ${panel('work', asked)} ORDER BY 1`,
      ),
    }),
    lines({
      title: 'How often do saves fail?',
      description: 'The share of saves that failed. Above 1%, people are losing work: check the tool’s server.',
      unit: 'percentunit',
      empty: 'The tool does not report saves',
      query: sql(`SELECT ${time}, 1 - save_success_rate AS "Failed" FROM ${panel('work', asked)} ORDER BY 1`),
    }),
    lines({
      title: 'Is the browser running out of memory?',
      description: 'The mean memory_usage of performance events. A line that rises all day indicates a memory leak.',
      unit: 'none',
      empty: 'The tool does not report memory usage, or InfluxDB is not configured',
      query: influxql(
        `SELECT mean("memory_usage") FROM "efficiency_events" WHERE "event_type" = 'performance' AND ${inProject} AND $timeFilter GROUP BY time($__interval), "tool" fill(none)`,
        '$tag_tool',
      ),
    }),
  ],
});
