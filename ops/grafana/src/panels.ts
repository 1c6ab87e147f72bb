import type { Builder } from '@grafana/grafana-foundation-sdk/cog';
import * as common from '@grafana/grafana-foundation-sdk/common';
import {
  BarAlignment,
  GraphDrawStyle,
  LegendDisplayMode,
  LegendPlacement,
  StackingMode,
  VisibilityMode,
} from '@grafana/grafana-foundation-sdk/common';
import * as dashboard from '@grafana/grafana-foundation-sdk/dashboard';
import * as stat from '@grafana/grafana-foundation-sdk/stat';
import * as tablePanel from '@grafana/grafana-foundation-sdk/table';
import * as timeseries from '@grafana/grafana-foundation-sdk/timeseries';
import { built, hole, type Query, sources } from './queries.js';
import type { Unit } from './units.js';

type Color = 'green' | 'orange' | 'red' | 'blue' | 'yellow' | 'text';

/** The text and color that replace a value. */
export type Labels = Record<string, { text?: string; color: Color }>;

export interface Spec {
  /** The question that it answers. */
  title: string;
  /** What the figure means, and what to do about it. */
  description: string;
  unit: string;
  query: Query | Query[];
  /** What stands there where there is nothing. */
  empty: string;
  /** A stat panel without a value means that a process is down. */
  emptyIsOutage?: boolean;
  width?: number;
  height?: number;
  decimals?: number;
  min?: number;
  max?: number;
  /** From this value on it is yellow, then red; the other way round where less is worse. */
  bad?: { yellow: number; red: number };
  /** The color of a stat panel that has no thresholds. */
  color?: Color;
  /** For the value of a stat panel, or for a table's column Status. */
  labels?: Labels;
  /** The column part names the series. */
  byPart?: boolean;
  /** The series whose bars stand to the left of the others' pile: it is no part of that whole. */
  beside?: string;
  /** The series that is drawn dashed, because it usually lies on another one. */
  dashed?: string;
  /** Series whose names match this pattern are drawn as red dots. */
  dots?: string;
  /** Marks every value, so that a line of a few minutes is visible among weeks. */
  markers?: boolean;
  /** The values may be negative, so the axis doesn't start at 0. */
  signed?: boolean;
  /** Units of single columns or series. */
  units?: Record<string, Unit>;
  /** Colours of single series, where they mean something. */
  colors?: Record<string, Color>;
  /** Widths of single columns, in pixels. */
  widths?: Record<string, number>;
  /** The column of shares that is drawn as bars. */
  gauge?: string;
  /** A dashboard that says more. */
  next?: Link;
  /** The same from a cell of a column. */
  cells?: Record<string, Link>;
  /** The column Task links to the address in the column task_url. */
  linksToTool?: boolean;
}

export interface Link {
  title: string;
  uid: string;
  /** Variables of this dashboard that the other has too. */
  keeps?: string[];
  /** Its variables that a column of the row says. */
  takes?: Record<string, string>;
  /** Of the hosts: it knows no data source of figures. */
  ofHosts?: boolean;
}

export interface Panel {
  width: number;
  height: number;
  at(x: number, y: number, id: number): Builder<dashboard.Panel>;
}

/** These dashboards show future days, so links to them don't pass on a time range that ends now. */
export const ahead = { uid: 'pipeline-forecast', from: 'now-30d', to: 'now+14d' };
export const scheduled = { ...ahead, uid: 'pipeline-schedules' };

const time = (uid: string) =>
  [ahead.uid, scheduled.uid].includes(uid)
    ? new URLSearchParams({ from: ahead.from, to: ahead.to })
    : hole('__url_time_range');

export function address({ uid, keeps = [], takes = {} }: Omit<Link, 'title'>) {
  const kept = keeps.map(name => `&${hole(`${name}:queryparam`)}`);
  const taken = Object.entries(takes).map(
    ([name, column]) => `&var-${name}=${hole(`__data.fields.${column}:percentencode`)}`,
  );
  return `/d/${uid}?${time(uid)}${[...kept, ...taken].join('')}`;
}

/** The SDK hides links in a menu that few people open. */
export const inSight = (link: dashboard.DashboardLinkBuilder): Builder<dashboard.DashboardLink> => ({
  build: () => ({ ...link.build(), placement: undefined }),
});

const link = (next: Link) =>
  inSight(new dashboard.DashboardLinkBuilder(next.title).type(dashboard.DashboardLinkType.Link).url(address(next)));

type Any = timeseries.PanelBuilder | stat.PanelBuilder | tablePanel.PanelBuilder;

function described<T extends Any>(panel: T, spec: Spec): T {
  const queries = [spec.query].flat();
  // Another data source shows another tenant.
  const own = queries[0].source === 'postgres' ? ['postgres'] : [];
  const kept = (next: Link): Link => (next.ofHosts ? next : { ...next, keeps: [...own, ...(next.keeps ?? [])] });
  panel
    .title(spec.title)
    .description(spec.description)
    .unit(spec.unit)
    .noValue(spec.empty)
    .datasource(sources[queries[0].source])
    .targets(queries.map((query, i) => built(query, String.fromCharCode(65 + i))));
  if (spec.decimals !== undefined) panel.decimals(spec.decimals);
  if (spec.min !== undefined) panel.min(spec.min);
  if (spec.max !== undefined) panel.max(spec.max);
  if (spec.next) panel.links([link(kept(spec.next))]);
  for (const [name, { unit, decimals }] of Object.entries(spec.units ?? {}))
    panel.overrideByName(name, [
      { id: 'unit', value: unit },
      { id: 'decimals', value: decimals },
    ]);
  for (const [name, fixedColor] of Object.entries(spec.colors ?? {}))
    panel.overrideByName(name, [{ id: 'color', value: { mode: 'fixed', fixedColor } }]);
  if (spec.gauge)
    panel.overrideByName(spec.gauge, [
      { id: 'custom.cellOptions', value: { type: 'gauge', mode: 'basic' } },
      { id: 'min', value: 0 },
      { id: 'max', value: 1 },
      { id: 'decimals', value: 0 },
      { id: 'color', value: { mode: 'fixed', fixedColor: 'orange' } },
    ]);
  for (const [name, next] of Object.entries(spec.cells ?? {}))
    panel.overrideByName(name, [{ id: 'links', value: [{ title: next.title, url: address(kept(next)) }] }]);
  for (const column of new Set(Object.values(spec.cells ?? {}).flatMap(next => Object.values(next.takes ?? {}))))
    panel.overrideByName(column, [{ id: 'custom.hidden', value: true }]);
  if (spec.dashed)
    panel.overrideByName(spec.dashed, [{ id: 'custom.lineStyle', value: { fill: 'dash', dash: [10, 10] } }]);
  if (spec.dots)
    panel.overrideByRegexp(spec.dots, [
      { id: 'custom.drawStyle', value: GraphDrawStyle.Points },
      { id: 'custom.pointSize', value: 10 },
      { id: 'color', value: { mode: 'fixed', fixedColor: 'red' } },
    ]);
  if (spec.byPart) panel.displayName(hole('__field.labels.part'));
  return panel;
}

function thresholds(bad: { yellow: number; red: number } | undefined, color: Color = 'text') {
  const lessIsWorse = bad && bad.yellow > bad.red;
  const steps = !bad
    ? [{ value: null, color }]
    : lessIsWorse
      ? [
          { value: null, color: 'red' },
          { value: bad.red, color: 'yellow' },
          { value: bad.yellow, color: 'green' },
        ]
      : [
          { value: null, color: 'green' },
          { value: bad.yellow, color: 'yellow' },
          { value: bad.red, color: 'red' },
        ];
  return new dashboard.ThresholdsConfigBuilder().mode(dashboard.ThresholdsMode.Absolute).steps(steps);
}

const placed = (make: () => Any, width: number, height: number): Panel => ({
  width,
  height,
  at: (x, y, id) => make().id(id).gridPos({ x, y, w: width, h: height }),
});

function series(spec: Spec, draw: (panel: timeseries.PanelBuilder) => timeseries.PanelBuilder) {
  const legend = new common.VizLegendOptionsBuilder()
    .showLegend(true)
    .displayMode(LegendDisplayMode.List)
    .placement(LegendPlacement.Bottom)
    .calcs([]);
  const tooltip = new common.VizTooltipOptionsBuilder()
    .mode(common.TooltipDisplayMode.Multi)
    .sort(common.SortOrder.Descending);
  return placed(
    () => {
      const panel = draw(described(new timeseries.PanelBuilder(), spec).legend(legend).tooltip(tooltip));
      return spec.signed ? panel.axisSoftMin(0) : panel.min(spec.min ?? 0);
    },
    spec.width ?? 12,
    spec.height ?? 8,
  );
}

/** Amounts of whole buckets. */
export const bars = (spec: Spec) =>
  series(spec, panel => (spec.beside ? apart(piled(panel), spec.beside) : piled(panel)));

const piled = (panel: timeseries.PanelBuilder) =>
  panel
    .drawStyle(GraphDrawStyle.Bars)
    .fillOpacity(80)
    .lineWidth(0)
    .barWidthFactor(0.8)
    .stacking(new common.StackingConfigBuilder().mode(StackingMode.Normal).group('A'));

/** Grafana draws bars of one time over each other; only to the left and to the right of it they have a place each. */
const apart = (panel: timeseries.PanelBuilder, left: string) =>
  panel
    .barWidthFactor(0.4)
    .barAlignment(BarAlignment.After)
    .overrideByName(left, [
      { id: 'custom.barAlignment', value: BarAlignment.Before },
      { id: 'custom.stacking', value: { mode: StackingMode.Normal, group: 'B' } },
    ]);

/** What has a value at any time, and ratios. A day without work has no value and ends no line; a silent server does. */
export const lines = (spec: Spec) =>
  series(spec, panel =>
    panel
      .drawStyle(GraphDrawStyle.Line)
      .lineWidth(2)
      .fillOpacity(0)
      .showPoints(spec.markers ? VisibilityMode.Always : VisibilityMode.Auto)
      .spanNulls([spec.query].flat()[0].source === 'postgres'),
  );

const labelled = (labels: Labels = {}): dashboard.ValueMapping => ({
  type: dashboard.MappingType.ValueToText,
  options: labels,
});

/** Without a color of its own, a missing value gets that of the lowest threshold. */
const missing = (spec: Spec): dashboard.ValueMapping => ({
  type: dashboard.MappingType.SpecialValue,
  options: {
    match: dashboard.SpecialValueMatch.NullAndNan,
    result: { text: spec.empty, color: spec.emptyIsOutage ? 'red' : 'text' },
  },
});

/** The panel's unit would also format text that looks like a number: task 104233 as "104 K". */
const asText = { id: 'unit', value: 'string' };

const reduced = () => new common.ReduceDataOptionsBuilder().calcs(['lastNotNull']).values(false).fields('');

const statPanel = (spec: Spec) =>
  described(new stat.PanelBuilder(), spec)
    .thresholds(thresholds(spec.bad, spec.color))
    .mappings([labelled(spec.labels), missing(spec)])
    .graphMode(common.BigValueGraphMode.None)
    .colorMode(common.BigValueColorMode.Value)
    .justifyMode(common.BigValueJustifyMode.Center)
    .wideLayout(false)
    .text(new common.VizTextDisplayOptionsBuilder().titleSize(14))
    .reduceOptions(reduced());

export const figure = (spec: Spec) => placed(() => statPanel(spec), spec.width ?? 6, spec.height ?? 4);

/** Values under their names. Use instant queries: the last value of a range outlives the process that reported it. */
export const states = (spec: Spec) =>
  placed(() => statPanel(spec).textMode(common.BigValueTextMode.ValueAndName), spec.width ?? 12, spec.height ?? 4);

/** The column Value of a single row, under the text of its other column. */
export const captioned = (spec: Spec) =>
  placed(
    () =>
      statPanel(spec)
        .overrideByFieldType('string', [asText])
        .textMode(common.BigValueTextMode.ValueAndName)
        .reduceOptions(reduced().values(true).fields('/^Value$/')),
    spec.width ?? 6,
    spec.height ?? 4,
  );

/** What an empty cell shows; without it, Grafana writes the empty panel's sentence there. */
const nothing = { id: 'noValue', value: '–' };

function tableOf(spec: Spec) {
  const panel = described(new tablePanel.PanelBuilder(), spec)
    .overrideByRegexp('/.*/', [nothing])
    .overrideByFieldType('string', [asText])
    // Otherwise five columns do not fit into half a page.
    .minWidth(90)
    .showHeader(true)
    .cellHeight(common.TableCellHeight.Sm);
  if (spec.labels)
    panel.overrideByName('Status', [
      { id: 'mappings', value: [labelled(spec.labels)] },
      { id: 'color', value: { mode: 'fixed', fixedColor: 'text' } },
      { id: 'custom.cellOptions', value: { type: 'color-text' } },
    ]);
  for (const [name, value] of Object.entries(spec.widths ?? {}))
    panel.overrideByName(name, [{ id: 'custom.width', value }]);
  if (spec.linksToTool)
    panel
      .overrideByName('Task', [
        {
          id: 'links',
          value: [{ title: 'Open in the tool', url: hole('__data.fields.task_url:raw'), targetBlank: true }],
        },
      ])
      // Without an address the link is empty, and Grafana shows plain text.
      .overrideByName('task_url', [
        { id: 'custom.hidden', value: true },
        { id: 'noValue', value: '' },
      ]);
  return panel;
}

export const rows = (spec: Spec) => placed(() => tableOf(spec), spec.width ?? 24, spec.height ?? 10);

/** A row for each Person and a column for each Bucket, shaded by Value. */
export const heatmap = (spec: Spec) =>
  placed(
    () =>
      tableOf(spec)
        .withTransformation({
          id: 'groupingToMatrix',
          options: { rowField: 'Person', columnField: 'Bucket', valueField: 'Value', emptyValue: 'null' },
        })
        .min(0)
        .minWidth(52)
        .overrideByFieldType('number', [
          { id: 'color', value: { mode: 'continuous-blues' } },
          { id: 'custom.cellOptions', value: { type: 'color-background', mode: 'basic' } },
        ])
        .overrideByFieldType('string', [
          { id: 'displayName', value: 'Person' },
          { id: 'custom.width', value: 150 },
        ]),
    spec.width ?? 24,
    spec.height ?? 10,
  );
