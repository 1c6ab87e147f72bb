import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { t } from '../i18n/messages';
import { Card, type CardProps } from './Card';
import { Definition, type Meaning } from './Definition';
import { ActionButton } from './Form';
import { type CellValue, saveCsv } from './files';
import { compareText, formatNumber, NONE } from './format';
import { Icon } from './Icon';
import './table.css';
import './stackedRows.css';

export interface Column<Row> extends Meaning {
  label: string;
  /** What is sorted and downloaded. A column of buttons has none. */
  value?: (row: Row) => CellValue;
  /** What is shown, if that isn't the value. */
  cell?: (row: Row) => ComponentChildren;
  /** Numbers are aligned right and sorted from high to low first. */
  isNumber?: boolean;
  /** On a phone, it comes first, beside the row's name. Mark one column that is short. */
  isAnswer?: boolean;
  /** Long text wraps. Other cells stay on one line. */
  wraps?: boolean;
  /** A last column of buttons, which stays in view while the table scrolls. */
  isActions?: boolean;
  /** Leaves the column out of the page, for ids and other details that only the file needs. */
  isDownloadOnly?: boolean;
}

interface TableProps<Row> extends Omit<CardProps, 'children'> {
  columns: Column<Row>[];
  /** Their order is the default order. */
  rows: Row[];
  /** Identifies a row, so that it keeps its focus and state when it moves. The default is its first value. */
  rowKey?: (row: Row) => string;
  /** Shown instead of a table without rows. It should say what to do next. */
  empty: ComponentChildren;
  /** The number of rows that are shown at first. */
  pageSize?: number;
  /** Replaces the download of `rows`, for a table that holds only one page of the API's list. */
  onDownload?: () => unknown;
  /** Lets a table that holds only one page of the API's list load the first page in the new order. */
  onSort?: (label: string, isDescending: boolean) => void;
  footer?: ComponentChildren;
}

const MORE_ROWS = 100;

/** A table with more columns, or with long text, shows each row as a block on a phone. */
const PHONE_COLUMNS_MAX = 2;

/** A card with a sortable table that can be downloaded. */
export function Table<Row>(props: TableProps<Row>): VNode {
  const { title, subtitle, actions, rows, empty, footer, pageSize = 25 } = props;
  const [sort, setSort] = useState<{ label: string; isDescending: boolean }>();
  const [limit, setLimit] = useState(pageSize);
  const [showsHeader, setShowsHeader] = useState(false);
  const columns = props.columns.filter(column => !column.isDownloadOnly);
  const sortValue = columns.find(column => column.label === sort?.label)?.value;
  const sorted = sortValue ? rows.toSorted((a, b) => compare(sortValue(a), sortValue(b), sort?.isDescending)) : rows;
  const onDownload = props.onDownload ?? (() => downloadRows(title, props.columns, sorted));
  const download = rows.length > 0 && (
    <ActionButton class="quiet table-download" label={t('Download {title} as CSV', { title })} onClick={onDownload}>
      <Icon name="download" /> CSV
    </ActionButton>
  );
  const isStacked = columns.length > PHONE_COLUMNS_MAX || columns.some(column => column.wraps);
  const headerButton = isStacked && rows.length > 0 && (
    <button
      type="button"
      class="quiet header-button"
      aria-expanded={showsHeader}
      onClick={() => setShowsHeader(!showsHeader)}
    >
      {t('header::Columns')}
    </button>
  );

  function sortBy(label: string, isDescending: boolean): void {
    setSort({ label, isDescending });
    props.onSort?.(label, isDescending);
  }

  function header(column: Column<Row>): VNode {
    const { label, isNumber = false } = column;
    const isSorted = sort?.label === label;
    const direction = sort?.isDescending ? 'descending' : 'ascending';
    const isDescending = isSorted ? !sort.isDescending : isNumber;
    return (
      <th key={label} scope="col" class={cellClass(column)} aria-sort={isSorted ? direction : undefined}>
        {column.value ? (
          <button type="button" class="sort-button" onClick={() => sortBy(label, isDescending)}>
            {label}
          </button>
        ) : (
          label
        )}
        <Definition label={label} definition={column.definition} metric={column.metric} />
      </th>
    );
  }

  return (
    <Card title={title} subtitle={subtitle} actions={(actions || download) && [actions, headerButton, download]}>
      {rows.length === 0 ? (
        empty
      ) : (
        <div class="table-scroll" data-stacked={isStacked} data-header={showsHeader}>
          <table aria-label={title}>
            <thead>
              <tr>{columns.map(header)}</tr>
            </thead>
            <tbody>
              {withKeys(sorted.slice(0, limit), props.rowKey ?? columns[0]?.value).map(([key, row]) => (
                <tr key={key}>{columns.map(column => cell(column, row))}</tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {rows.length > limit && (
        <div class="row spread">
          <span class="muted">{t('Showing {limit, number} of {count, number}', { limit, count: rows.length })}</span>
          <button type="button" onClick={() => setLimit(limit + MORE_ROWS)}>
            {t('Show more')}
          </button>
        </div>
      )}
      {footer}
    </Card>
  );
}

/** Rows with the same id are numbered, because keys must be unique. */
function withKeys<Row>(rows: Row[], idOf?: (row: Row) => CellValue): [key: string, row: Row][] {
  const counts = new Map<string, number>();
  return rows.map(row => {
    const id = `${idOf?.(row)}`;
    counts.set(id, (counts.get(id) ?? 0) + 1);
    return [`${id} ${counts.get(id)}`, row];
  });
}

function cell<Row>(column: Column<Row>, row: Row): VNode {
  const { label, isAnswer } = column;
  const content = column.cell ? column.cell(row) : formatValue(column.value?.(row));
  return (
    <td
      key={label}
      class={cellClass(column)}
      data-label={label}
      data-answer={isAnswer || undefined}
      data-empty={content === NONE}
    >
      {content}
    </td>
  );
}

export function downloadRows<Row>(title: string, allColumns: Column<Row>[], rows: Row[]): void {
  const columns = allColumns.filter(column => column.value);
  const lines = rows.map(row => columns.map(column => column.value?.(row)));
  saveCsv([columns.map(column => column.label), ...lines], `${title.toLowerCase().replaceAll(' ', '-')}.csv`);
}

function cellClass<Row>(column: Column<Row>): string | undefined {
  if (column.isActions) return 'actions';
  return column.isNumber ? 'number' : column.wraps ? 'wraps' : undefined;
}

function formatValue(value: CellValue): string {
  return typeof value === 'number' ? formatNumber(value) : `${value ?? NONE}`;
}

/** Missing values come last in both directions. */
function compare(a: CellValue, b: CellValue, isDescending = false): number {
  if (a == null || b == null) return Number(a == null) - Number(b == null);
  const order = typeof a === 'number' && typeof b === 'number' ? a - b : compareText(`${a}`, `${b}`);
  return isDescending ? -order : order;
}
