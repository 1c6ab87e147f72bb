// Columns that the tables of imported work share.
import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { formatDate, formatNumber, NONE } from '../ui/format';
import type { Column } from '../ui/Table';

export const DAY: Column<{ date: string | null }> = {
  label: t('Day'),
  value: row => row.date,
  cell: row => formatDate(row.date),
};

export const HOURS: Column<{ hours: number | null }> = {
  label: t('Hours'),
  isAnswer: true,
  isNumber: true,
  value: row => row.hours,
  cell: row => formatNumber(row.hours, 2),
};

export const OBJECTS: Column<{ objects: number | null }> = {
  label: t('Objects'),
  isNumber: true,
  value: row => row.objects,
};

export const PERSON = nameColumn<{ user_id: string | null }>(t('Person'), row => row.user_id);

export const PROJECT = nameColumn<{ project_id: string }>(t('Project'), row => row.project_id);

/** Hides the amounts that a file doesn't have. */
export function withoutZeros<Row>(columns: Column<Row>[], rows: Row[]): Column<Row>[] {
  return columns.map(column =>
    column.isNumber && !rows.some(row => column.value?.(row)) ? { ...column, isDownloadOnly: true } : column,
  );
}

/** Long names are shortened. */
export function nameColumn<Row>(label: string, value: (row: Row) => string | null): Column<Row> {
  return { label, value, cell: row => <bdi title={value(row) ?? undefined}>{value(row) ?? NONE}</bdi> };
}

/** @param subject Tells the row's button from those of other rows, for screen readers. */
export function rowButton(label: string, subject: string, onClick: () => void): VNode {
  return (
    <button type="button" aria-label={`${label} ${subject}`} onClick={onClick}>
      {label}
    </button>
  );
}
