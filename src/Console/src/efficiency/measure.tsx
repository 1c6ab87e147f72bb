import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import type { Meaning } from '../ui/Definition';
import { formatDuration, formatPercent, formatWindow, NONE } from '../ui/format';
import { Change } from '../ui/Stat';
import type { Column } from '../ui/Table';
import type { Group, Report, Values } from './report';
import './efficiency.css';

/** A number that can be a headline, a chart and a column. */
export interface Measure extends Meaning {
  label: string;
  /** Null if the source doesn't supply it. */
  read: (values: Values) => number | null | undefined;
  format: (value: number) => string;
  /** The unit of the unformatted value, for a chart's axis. */
  unit?: string;
  isTotal?: boolean;
  /** Leaves it out if it is 0, which is also what a source without it gives. */
  hidesZero?: boolean;
  /** The same measure for the slowest 5% of the measurements. */
  slow?: Measure;
  note?: (values: Values) => string;
  /** The page that lists what the value counts, for a group or for the whole report. */
  listUrl?: (group?: string) => string | undefined;
}

export type Periods = Pick<Group, 'current' | 'previous'>;

type Reading = Pick<Measure, 'read' | 'format' | 'unit'>;

/** Importers store 0 for a duration that the tool didn't report. */
export function duration(readMs: Measure['read']): Reading {
  return { read: values => (readMs(values) ?? 0) / 1000 || null, format: formatDuration, unit: t('seconds') };
}

export function percentage(readRatio: Measure['read']): Reading {
  const read = (values: Values): number | null => {
    const ratio = readRatio(values);
    return ratio == null ? null : ratio * 100;
  };
  return { read, format: percent => formatPercent(percent / 100), unit: '%' };
}

export function isSupplied({ read, hidesZero }: Measure, { current, previous }: Periods): boolean {
  return read(current) != null && (!hidesZero || !!read(current) || !!(previous && read(previous)));
}

export function formatMeasure({ read, format }: Measure, values: Values): string {
  const value = read(values);
  return value == null ? NONE : format(value);
}

export function labelWithUnit({ label, unit }: Measure): string {
  return unit ? t('{label} ({unit})', { label, unit }) : label;
}

export function describeWindows({ window, previous_window, previous }: Report, measures: Measure[]): string {
  const period = formatWindow(window);
  return previous_window && previous && measures.some(({ read }) => read(previous))
    ? t('{period}, compared with {previous}', { period, previous: formatWindow(previous_window) })
    : period;
}

/** The current value, as a link if there is something to list. */
export function Value({
  measure,
  values,
  group,
}: {
  measure: Measure;
  values: Values;
  group?: string;
}): VNode | string {
  const [text, href] = [formatMeasure(measure, values), measure.read(values) && measure.listUrl?.(group)];
  return href ? (
    <a class="measure-link" href={href}>
      {text}
    </a>
  ) : (
    text
  );
}

/** The lines below a value. */
export function Notes({ measure, periods }: { measure: Measure; periods: Periods }): VNode {
  const { slow, note } = measure;
  return (
    <div class="muted small measure-notes">
      {note && <div>{note(periods.current)}</div>}
      {comparison(measure, periods)}
      {slow && <div>{t('Slowest 5%: {value}', { value: formatMeasure(slow, periods.current) })}</div>}
    </div>
  );
}

function comparison({ read, format, unit }: Measure, periods: Periods): VNode | string | null {
  const [current, previous] = [read(periods.current), periods.previous && read(periods.previous)];
  if (current == null || previous == null) return null;
  // A relative change of a percentage would be mistaken for percentage points.
  if (unit === '%') return t('Previously {value}', { value: format(previous) });
  return <Change current={current} previous={previous} format={format} />;
}

/** A column for each measure that some group has. */
export function measureColumns(measures: Measure[], groups: Group[], answer?: Measure): Column<Group>[] {
  return measures
    .filter(measure => groups.some(group => isSupplied(measure, group)))
    .flatMap((measure): Column<Group>[] => {
      const { label, definition, metric, read, slow } = measure;
      const column: Column<Group> = {
        label,
        definition,
        metric,
        isNumber: true,
        isAnswer: measure === answer || undefined,
        value: group => read(group.current),
        cell: group =>
          read(group.current) == null ? (
            NONE
          ) : (
            <>
              <Value measure={measure} values={group.current} group={group.name} />
              <Notes measure={measure} periods={group} />
            </>
          ),
      };
      return slow
        ? [column, { label: slow.label, value: group => slow.read(group.current), isDownloadOnly: true }]
        : [column];
    });
}
