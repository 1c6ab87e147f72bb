import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { changeWork, useLiveQuery } from '../api/useLiveQuery';
import { rich, t } from '../i18n/messages';
import { ClosedMonthNote } from '../pay/ClosedMonthNote';
import { lazy } from '../shell/lazy';
import { Confirm } from '../ui/Confirm';
import { Dialog } from '../ui/Dialog';
import { formatDateTime, sentences } from '../ui/format';
import { Badge, Load, type Tone } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { nameColumn, rowButton } from './columns';
import { countRows, describeImport, describeWork, importName } from './describe';
import { reword } from './wording';

const EarlierImports = lazy(async () => (await import('./EarlierImports')).EarlierImports);
const UncountedOfImport = lazy(async () => (await import('./UncountedWork')).UncountedOfImport);

type Import = Schema<'ListedImport'>;

const TOTALS = [
  ['rows', t('Rows')],
  ['people', t('count::People')],
  ['hours', t('Hours')],
  ['objects', t('Objects')],
] as const;

const hasTotals = ({ totals }: Import): boolean => !!(totals.rows || totals.labels);

const COLUMNS: Column<Import>[] = [
  {
    label: t('File'),
    wraps: true,
    value: importName,
    cell: item => (
      <>
        <div class={item.state === 'undone' ? 'undone muted' : 'strong'}>{importName(item)}</div>
        {hasTotals(item) && <div class="muted small">{describeImport(item)}</div>}
        <div class="small">{sentences(stateOf(item)[2], item.undo_error && reword(item.undo_error))}</div>
      </>
    ),
  },
  ...TOTALS.map(([name, label]) => ({ label, isDownloadOnly: true, value: (item: Import) => item.totals[name] })),
  { label: t('State'), isAnswer: true, value: item => item.state, cell: item => <State item={item} /> },
  { label: t('time::Imported'), value: item => item.imported_at, cell: item => formatDateTime(item.imported_at) },
  nameColumn(t('import::By'), item => item.sender),
];

interface ImportListProps {
  /** Without any work, there is nothing to take back, and an empty list is left out. */
  hasWork: boolean;
  onUndo: (id: string) => void;
}

export function ImportList({ hasWork, onUndo }: ImportListProps): VNode {
  const [cursor, setCursor] = useState<string>();
  const [dialog, setDialog] = useState<{ render: () => VNode }>();
  const list = useLiveQuery('/api/v1/imports', { query: { limit: 100, cursor } });
  const close = (): void => setDialog(undefined);
  const columns: Column<Import>[] = [
    ...COLUMNS,
    {
      label: t('rows::Rejected'),
      isNumber: true,
      isDownloadOnly: !list.data?.imports.some(item => item.rejected_rows),
      value: item => item.rejected_rows,
      cell: item =>
        item.rejected_rows > 0 && (
          <button
            type="button"
            aria-label={t('{rows} rejected in {name}', { rows: countRows(item.rejected_rows), name: importName(item) })}
            onClick={() => setDialog({ render: () => <RejectedDialog item={item} onClose={close} /> })}
          >
            {countRows(item.rejected_rows)}
          </button>
        ),
    },
    {
      label: t('Actions'),
      isActions: true,
      cell: item =>
        !['undoing', 'undone'].includes(item.state) &&
        rowButton(t('Undo'), importName(item), () =>
          setDialog({ render: () => <UndoDialog item={item} onUndo={() => onUndo(item.id)} onClose={close} /> }),
        ),
    },
  ];
  return (
    <>
      <Load query={list}>
        {({ imports, next_cursor }) =>
          (hasWork || imports.length > 0) && (
            <Table
              title={t('Imports')}
              subtitle={imports.length === 0 && t('Files and entries appear here, and you can undo each.')}
              actions={
                <button type="button" onClick={() => setDialog({ render: () => <EarlierImports onClose={close} /> })}>
                  {t('Earlier imports')}
                </button>
              }
              columns={columns}
              rows={imports}
              rowKey={item => item.id}
              pageSize={5}
              empty={null}
              footer={
                (cursor || next_cursor) && (
                  <div class="row">
                    <button type="button" disabled={!cursor} onClick={() => setCursor(undefined)}>
                      {t('Newest')}
                    </button>
                    <button type="button" disabled={!next_cursor} onClick={() => setCursor(next_cursor ?? undefined)}>
                      {t('Next 100')}
                    </button>
                  </div>
                )
              }
            />
          )
        }
      </Load>
      {dialog?.render()}
    </>
  );
}

function State({ item }: { item: Import }): VNode {
  const [tone, label] = stateOf(item);
  return <Badge tone={tone}>{label}</Badge>;
}

function stateOf({ state, undo_error, replaced_by, events_kept }: Import): [tone: Tone, label: string, note?: string] {
  if (state === 'undoing')
    return ['warn', t('Undoing'), t('The undo continues in the background. Until it ends, this work may still count.')];
  if (state === 'undone')
    return [
      'neutral',
      replaced_by ? t('Replaced') : t('Undone'),
      events_kept ? t('Work that also arrived in another way was kept.') : '',
    ];
  if (undo_error) return ['bad', t('Undo rejected'), t("It couldn't be undone, so its work still counts.")];
  if (replaced_by && state !== 'imported')
    return ['neutral', t('Sent again'), t('It stopped halfway, and a later import completed it.')];
  if (state === 'unfinished')
    return [
      'warn',
      t('Unfinished'),
      t('Only part of it may count, and work that it replaces may be gone. Import it again.'),
    ];
  return state === 'imported' ? ['good', t('Imported')] : ['accent', t('Importing')];
}

function UndoDialog({ item, onUndo, onClose }: { item: Import; onUndo: () => void; onClose: () => void }): VNode {
  const undo = (): Promise<unknown> =>
    changeWork(request('delete', '/api/v1/imports/{id}', { path: { id: item.id } })).then(onUndo);
  return (
    <Confirm title={t('Undo {name}?', { name: importName(item) })} label={t('Undo')} onConfirm={undo} onClose={onClose}>
      <p>
        {rich(
          'This takes back <b>{work}</b> imported on {time}. Timesheets and statistics change, even for a ' +
            'month that you have paid.',
          {
            work: hasTotals(item) ? describeWork(item.totals) : t('everything'),
            time: formatDateTime(item.imported_at),
            b: text => <strong>{text}</strong>,
          },
        )}
      </p>
      <ClosedMonthNote dates={[item.date]} />
      <p>
        {item.reason
          ? t(
              'If this entry corrected or removed a row, that row counts again, unless its file has been undone or ' +
                'replaced.',
            )
          : t(
              'Work that another import also has stays, and so do entries made by hand. A file that this one ' +
                "replaced doesn't come back. You can import both files again.",
            )}
      </p>
    </Confirm>
  );
}

function RejectedDialog({ item, onClose }: { item: Import; onClose: () => void }): VNode {
  return (
    <Dialog title={importName(item)} isWide onClose={onClose}>
      <UncountedOfImport id={item.id} />
    </Dialog>
  );
}
