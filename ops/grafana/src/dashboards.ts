import * as dashboard from '@grafana/grafana-foundation-sdk/dashboard';
import { address, ahead, inSight, type Panel, scheduled } from './panels.js';
import { peopleNames, projectNames, type Source, sources, zone } from './queries.js';

const columns = 24;

export interface Board {
  uid: string;
  title: string;
  description: string;
  folder: 'Efficiency' | 'Pipeline';
  sources: Source[];
  variables?: dashboard.VariableModel[];
  from: string;
  /** Now by default. */
  to?: string;
  refresh?: string;
  panels: Panel[];
}

const labels: Record<Source, string> = { postgres: 'PostgreSQL', influx: 'InfluxDB', prometheus: 'Prometheus' };

/** Every dashboard that ends now also has the tag "pipeline", so no menu can use that one. */
const tags = { Efficiency: 'efficiency', Pipeline: 'operation' };

const option = (text: string, value: string) => ({ text, value, selected: true });

const dataSource = (source: Source) =>
  new dashboard.DatasourceVariableBuilder(source)
    .label(labels[source])
    .type(sources[source].type)
    .current(option(labels[source], `pipeline-${source}`));

/** Beside the list of the others, which keep the time. */
const toForecast = inSight(
  new dashboard.DashboardLinkBuilder('Forecast')
    .type(dashboard.DashboardLinkType.Link)
    .url(address({ uid: ahead.uid }))
    .includeVars(true),
);

const toSchedules = inSight(
  new dashboard.DashboardLinkBuilder('Scheduled analyses')
    .type(dashboard.DashboardLinkType.Link)
    .url(address({ uid: scheduled.uid }))
    .includeVars(true),
);

const cpuTime = 'dotnet_process_cpu_time_total';

/** A restarted process counts its CPU time from 0, and a replaced container is a new series. */
const starts = new dashboard.AnnotationQueryBuilder()
  .name('Deployments and restarts')
  .datasource(sources.prometheus)
  .enable(true)
  .iconColor('purple')
  .expr(
    `group by (job, instance) (resets(${cpuTime}[$__rate_interval]) > 0 or (${cpuTime} unless last_over_time(${cpuTime}[5m] offset $__rate_interval)))`,
  )
  .titleFormat('{{job}} started')
  .textFormat('{{instance}}');

/** Panels follow each other from left to right, like words. */
export function board(given: Board) {
  const made = new dashboard.DashboardBuilder(given.title)
    .uid(given.uid)
    .description(given.description)
    .tags(given.to ? ['forecast'] : ['pipeline', tags[given.folder]])
    .timezone('browser')
    .time({ from: given.from, to: given.to ?? 'now' })
    .refresh(given.refresh ?? '')
    .tooltip(dashboard.DashboardCursorSync.Crosshair)
    .link(
      inSight(
        new dashboard.DashboardLinkBuilder(given.folder)
          .type(dashboard.DashboardLinkType.Dashboards)
          .tags([tags[given.folder]])
          .asDropdown(true)
          .keepTime(!given.to)
          .includeVars(true),
      ),
    )
    .variables([...given.sources.map(dataSource), ...(given.variables ?? []).map(v => ({ build: () => v }))]);
  if (given.folder === 'Efficiency' && given.uid !== ahead.uid) made.link(toForecast);
  if (given.folder === 'Efficiency' && given.uid !== scheduled.uid) made.link(toSchedules);
  if (given.folder === 'Pipeline') made.annotation(starts);
  let [x, y, height] = [0, 0, 0];
  for (const [i, panel] of given.panels.entries()) {
    if (x + panel.width > columns) [x, y, height] = [0, y + height, 0];
    made.withPanel(panel.at(x, y, i + 1));
    [x, height] = [x + panel.width, Math.max(height, panel.height)];
  }
  return made;
}

/** `panel_variable` reads this as "all". */
const all = "''";

export function list(name: string, label: string, options: string, withAll: boolean) {
  // Grafana shows an error for a list without rows.
  const query = `WITH options AS (${options}) SELECT * FROM options UNION ALL SELECT 'None', '' WHERE NOT EXISTS (SELECT FROM options)`;
  const made = new dashboard.QueryVariableBuilder(name)
    .label(label)
    .datasource(sources.postgres)
    .query(query)
    .definition(query)
    // A link can also bring "All" to a list that does not offer it. Without this value it expands to every option.
    .allValue(all)
    .refresh(dashboard.VariableRefresh.OnTimeRangeChanged)
    .sort(dashboard.VariableSort.AlphabeticalCaseInsensitiveAsc);
  return (withAll ? made.includeAll(true).current(option('All', '$__all')) : made).build();
}

export const projects = (withAll = false) =>
  list('project', 'Project', `SELECT name AS __text, project_id AS __value FROM ${projectNames}`, withAll);

export const people = (withAll = false) =>
  list('person', 'Person', `SELECT name AS __text, user_id AS __value FROM ${peopleNames}`, withAll);

export const tools = () =>
  list(
    'tool',
    'Tool',
    `SELECT part AS __text, part AS __value FROM pipeline.panel_work($__timeFrom(), $__timeTo(), 'window', ${zone}, '', '', 'tool', '') WHERE part <> ''`,
    true,
  );

export const buckets = (...names: string[]) => choices('bucket', 'By', names);

export const choices = (variable: string, label: string, names: string[]): dashboard.VariableModel =>
  new dashboard.CustomVariableBuilder(variable)
    .label(label)
    .values(names.join(','))
    .options(names.map((name, i) => ({ text: name, value: name, selected: i === 0 })))
    .current(option(names[0], names[0]))
    .build();
