import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { apiText } from '../i18n/apiText';
import { t } from '../i18n/messages';
import { formatDate, formatNumber } from '../ui/format';
import { type Column, Table } from '../ui/Table';

type Doubt = Schema<'StatementDoubt'>;

function placeOf({ where, rows, file }: Doubt): string {
  const unlisted = rows - where.split(', ').length;
  // Not translated: apiText knows this phrase.
  const place = unlisted > 0 ? apiText(`${where} and ${unlisted} more`) : where.split(', ').map(apiText).join(', ');
  return file ? t('{place} of {file}', { place, file }) : place;
}

/** Imported rows that count, but may be paid wrongly. They don't stand in the way of closing. */
export function Doubts({ doubts, isOnePerson }: { doubts: Doubt[]; isOnePerson?: boolean }): VNode {
  const columns: Column<Doubt>[] = [
    { label: t('Person'), value: doubt => doubt.user_name ?? doubt.user_id, isDownloadOnly: isOnePerson },
    { label: t('First day'), value: doubt => doubt.date, cell: doubt => formatDate(doubt.date) },
    {
      label: t('Hours'),
      isAnswer: true,
      isNumber: true,
      value: doubt => doubt.hours,
      cell: doubt => formatNumber(doubt.hours, 2),
    },
    { label: t('Where'), wraps: true, value: placeOf },
    { label: t('Why'), wraps: true, value: doubt => apiText(doubt.detail ?? '') },
  ];
  return <Table title={t('Imported rows to check')} columns={columns} rows={doubts} pageSize={10} empty={null} />;
}
