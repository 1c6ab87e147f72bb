// Opens a dashboard's URL without Grafana's server: @grafana/scenes interpolates, and @grafana/data formats.
import { type DataFrame, type InterpolateFunction, locationUtil, type MetricFindValue } from '@grafana/data';
import { sceneGraph } from '@grafana/scenes';
import { type Board, type BoardPanel, boards, type Target } from './boards.js';
import { shownRows } from './cells.js';
import { configured } from './fields.js';
import { frame, transformed } from './frames.js';
import { dashboardLinks, panelLinks } from './links.js';
import { expandInfluxql, expandPromql, expandSql, type Range } from './macros.js';
import { Postgres } from './postgres.js';
import { askPrometheus } from './prometheus.js';
import type { Page, PanelResult } from './results.js';
import { createScene, type Scene } from './scene.js';

export interface Visit {
  /** Such as /d/pipeline-project?var-project=streets. What precedes /d/ is Grafana's sub-path. */
  url: string;
  /** The browser's time zone. */
  zone: string;
  /** Panels of a server without an address stay empty. */
  postgres?: string;
  prometheus?: string;
}

export async function open(visit: Visit): Promise<Page> {
  const { pathname, searchParams } = new URL(visit.url, 'http://localhost');
  const [appSubUrl, uid] = pathname.split('/d/');
  locationUtil.initialize({ config: { appSubUrl } } as Parameters<typeof locationUtil.initialize>[0]);
  const postgres = visit.postgres ? new Postgres(visit.postgres) : undefined;
  await postgres?.open();
  try {
    return await new Dashboard(boards([uid])[0], searchParams, visit, postgres).load();
  } finally {
    await postgres?.close();
  }
}

class Dashboard {
  readonly #scene: Scene;
  readonly #range: Range;

  constructor(
    private readonly board: Board,
    search: URLSearchParams,
    private readonly visit: Visit,
    private readonly postgres?: Postgres,
  ) {
    this.#scene = createScene(board, search, visit.zone, query => this.#options(query));
    const { from, to } = sceneGraph.getTimeRange(this.#scene).state.value;
    this.#range = { from: from.valueOf(), to: to.valueOf() };
  }

  async load(): Promise<Page> {
    await this.#scene.loadVariables();
    const panels: PanelResult[] = [];
    for (const panel of this.board.panels) panels.push(await this.#panel(panel));
    const marks = await Promise.all((this.board.annotations.list ?? []).map(target => this.#frames(target)));
    const { from, to } = sceneGraph.getTimeRange(this.#scene).state;
    return {
      uid: this.board.uid,
      ...this.#range,
      range: { from, to },
      zone: this.visit.zone,
      variables: this.#scene.variables.map(({ state }) => ({
        name: state.name,
        label: state.label ?? state.name,
        value: String(state.value),
        text: String(state.text),
        options: state.options.map(option => option.label),
      })),
      links: dashboardLinks(this.board, this.#interpolate),
      marks: marks
        .flat()
        .flatMap(({ fields: [time] }) =>
          time.values.filter((at, i) => !(at - time.values[i - 1] <= (time.config.interval ?? 0))),
        ),
      panels,
    };
  }

  readonly #interpolate: InterpolateFunction = (text, scopedVars, format) =>
    sceneGraph.interpolate(this.#scene, text, scopedVars, format as string | undefined);

  #expand({ rawSql, expr, query }: Target): string {
    const expand = rawSql ? expandSql : expr ? expandPromql : expandInfluxql;
    return expand(this.#interpolate(rawSql ?? expr ?? query ?? ''), this.#range);
  }

  async #options(rawSql: string): Promise<MetricFindValue[]> {
    if (!this.postgres) return [];
    const [{ fields }] = await this.#frames({ rawSql });
    const [texts, values] = ['__text', '__value'].map(name => fields.find(field => field.name === name)?.values);
    // The error of Grafana's SQL data sources.
    if (!texts || !values) throw new Error('at least one field expected for variable');
    return texts.map((text, i) => ({ text, value: values[i] }));
  }

  async #frames(target: Target): Promise<DataFrame[]> {
    const query = this.#expand(target);
    if (target.rawSql && this.postgres) return [frame(await this.postgres.ask(query), target)];
    if (!target.expr || !this.visit.prometheus) return [];
    const answers = await askPrometheus(this.visit.prometheus, { ...target, expr: query }, this.#range);
    return answers.map(answer => frame(answer, target));
  }

  async #panel(panel: BoardPanel): Promise<PanelResult> {
    const started = performance.now();
    const data: DataFrame[] = [];
    let error: string | undefined;
    try {
      for (const target of panel.targets) data.push(...(await this.#frames(target)));
    } catch (failure) {
      error = (failure as Error).message;
    }
    const durationMs = performance.now() - started;
    const frames = configured(await transformed(data, panel), panel, this.#interpolate, this.visit.zone);
    return {
      id: panel.id,
      type: panel.type,
      title: panel.title,
      queries: panel.targets.map(target => this.#expand(target)),
      error,
      durationMs,
      frames: frames.map(({ fields }) => ({
        fields: fields.map(({ name, type, labels, config, values }) => ({ name, type, labels, config, values })),
      })),
      rows: shownRows(frames, panel, this.#interpolate, this.visit.zone),
      links: panelLinks(panel, this.#interpolate),
    };
  }
}
