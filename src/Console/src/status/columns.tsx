import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { formatNumber, NONE } from '../ui/format';
import { Badge } from '../ui/Messages';
import type { Column } from '../ui/Table';
import { describeState } from './names';

const STATE = t('State');

export function state<Row>(codeOf: (row: Row) => string | null, definition: string, label = STATE): Column<Row> {
  const cell = (row: Row): VNode | string => {
    const code = codeOf(row);
    if (!code) return NONE;
    const [text, tone] = describeState(code);
    return <Badge tone={tone}>{text}</Badge>;
  };
  return { label, definition, value: codeOf, cell, isAnswer: label === STATE };
}

export function number<Row>(
  label: string,
  value: (row: Row) => number | null,
  definition: string,
  digits = 0,
): Column<Row> {
  return { label, definition, value, isNumber: true, cell: row => formatNumber(value(row), digits) };
}

/** The column of errors appears only while there is one. */
export function withErrors<Row extends { error: string | null }>(columns: Column<Row>[], rows: Row[]): Column<Row>[] {
  const isDownloadOnly = !rows.some(row => row.error);
  return [...columns, { label: t('status::Error'), value: row => row.error, wraps: true, isDownloadOnly }];
}
