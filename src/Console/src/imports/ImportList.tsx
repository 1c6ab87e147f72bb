import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { changeWork, useLiveQuery } from '../api/useLiveQuery';
import { Confirm } from '../ui/Confirm';
import { Dialog } from '../ui/Dialog';
import { formatCode, formatCount, formatDateTime } from '../ui/format';
import { Badge, Empty, Load, type Tone } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { nameColumn, rowButton } from './columns';
import { describeWork, importName } from './describe';
import { EarlierImports } from './EarlierImports';
import { UncountedWork } from './UncountedWork';

type Import = Schema<'ListedImport'>;

const TOTALS = ['rows', 'people', 'hours', 'objects'] as const;

const hasTotals = ({ totals }: Import): boolean => !!(totals.rows || totals.labels);

const COLUMNS: Column<Import>[] = [
  {
    label: 'File',
    wraps: true,
    value: importName,
    cell: item => (
      <>
        <div class={item.state === 'undone' ? 'undone muted' : 'strong'}>{importName(item)}</div>
        {hasTotals(item) && <div class="muted small">{describeWork(item.totals)}</div>}
        <div class="small">
          {stateOf(item)[2]} {item.undo_error}
        </div>
      </>
    ),
  },
  ...TOTALS.map(name => ({
    label: formatCode(name),
    isDownloadOnly: true,
    value: (item: Import) => item.totals[name],
  })),
  { label: 'State', value: item => item.state, cell: item => <State item={item} /> },
  { label: 'Imported', value: item => item.imported_at, cell: item => formatDateTime(item.imported_at) },
  nameColumn('By', item => item.sender),
];

export function ImportList({ onUndo }: { onUndo: (id: string) => void }): VNode {
  const [cursor, setCursor] = useState<string>();
  const [dialog, setDialog] = useState<VNode>();
  const list = useLiveQuery('/api/v1/imports', { query: { limit: 100, cursor } });
  const close = (): void => setDialog(undefined);
  const columns: Column<Import>[] = [
    ...COLUMNS,
    {
      label: 'Rejected',
      isNumber: true,
      value: item => item.rejected_rows,
      cell: item =>
        item.rejected_rows &&
        rowButton(formatCount(item.rejected_rows, 'row'), `rejected in ${importName(item)}`, () =>
          setDialog(<RejectedDialog item={item} onClose={close} />),
        ),
    },
    {
      label: 'Actions',
      isActions: true,
      cell: item =>
        !['undoing', 'undone'].includes(item.state) &&
        rowButton('Undo', importName(item), () =>
          setDialog(<UndoDialog item={item} onUndo={() => onUndo(item.id)} onClose={close} />),
        ),
    },
  ];
  return (
    <>
      <Load query={list}>
        {({ imports, next_cursor }) => (
          <Table
            title="Imports"
            actions={
              <button type="button" class="quiet" onClick={() => setDialog(<EarlierImports onClose={close} />)}>
                Earlier imports
              </button>
            }
            columns={columns}
            rows={imports}
            pageSize={10}
            empty={<Empty title="No imports yet">Files and entries appear here, and you can undo each.</Empty>}
            footer={
              (cursor || next_cursor) && (
                <div class="row">
                  <button type="button" disabled={!cursor} onClick={() => setCursor(undefined)}>
                    Newest
                  </button>
                  <button type="button" disabled={!next_cursor} onClick={() => setCursor(next_cursor ?? undefined)}>
                    Next 100
                  </button>
                </div>
              )
            }
          />
        )}
      </Load>
      {dialog}
    </>
  );
}

function State({ item }: { item: Import }): VNode {
  const [tone, label] = stateOf(item);
  return <Badge tone={tone}>{label}</Badge>;
}

function stateOf({ state, undo_error, replaced_by, events_kept }: Import): [tone: Tone, label: string, note?: string] {
  if (state === 'undoing')
    return ['warn', 'Undoing', 'The undo continues in the background. Until it ends, this work may still count.'];
  if (state === 'undone')
    return [
      'neutral',
      replaced_by ? 'Replaced' : 'Undone',
      events_kept ? 'Work that also arrived in another way was kept.' : '',
    ];
  if (undo_error) return ['bad', 'Undo rejected', "It couldn't be undone, so its work still counts."];
  if (state === 'unfinished')
    return ['warn', 'Unfinished', 'Only part of it may count, and work that it replaces may be gone. Import it again.'];
  return [state === 'imported' ? 'good' : 'accent', formatCode(state)];
}

function UndoDialog({ item, onUndo, onClose }: { item: Import; onUndo: () => void; onClose: () => void }): VNode {
  const undo = (): Promise<unknown> =>
    changeWork(request('delete', '/api/v1/imports/{id}', { path: { id: item.id } })).then(onUndo);
  return (
    <Confirm title={`Undo ${importName(item)}?`} label="Undo" onConfirm={undo} onClose={onClose}>
      <p>
        This takes back <strong>{hasTotals(item) ? describeWork(item.totals) : 'what was'}</strong> imported on{' '}
        {formatDateTime(item.imported_at)}. Timesheets and statistics change, even for a month that you have paid.
      </p>
      <p>
        {item.reason
          ? 'If this entry corrected or removed a row, that row is listed as not counted until you import its file again.'
          : "Work that another import also has stays, and so do entries made by hand. A file that this one replaced doesn't come back. You can import both files again."}
      </p>
    </Confirm>
  );
}

function RejectedDialog({ item, onClose }: { item: Import; onClose: () => void }): VNode {
  const details = useLiveQuery('/api/v1/imports/{id}', { path: { id: item.id } });
  return (
    <Dialog title={importName(item)} isWide onClose={onClose}>
      <Load query={details}>
        {({ uncounted }) =>
          uncounted?.length ? <UncountedWork items={uncounted} /> : <p>No rejected row of this import is still open.</p>
        }
      </Load>
    </Dialog>
  );
}
