import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { ApiError } from '../api/ApiError';
import { download, type Schema } from '../api/client';
import { lacksOperationsApi } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { formatSignificant } from '../ui/chartScale';
import { Dialog } from '../ui/Dialog';
import { formatDate } from '../ui/format';
import { Empty, Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { CopyAs } from './CopyAs';
import { describeFilters, type Filter } from './filters';
import { HiddenTexts, MissingEvents } from './Gaps';
import { displayName, keyName } from './groups';
import { subjectName } from './subjects';
import { ROWS, type RowsQuery, selectEvents, type View } from './view';

const ROWS_MAX = 500;

const ARRAY_CHARACTERS_MAX = 120;

const OPTIONAL_KEYS = ['tool', 'version', 'task_id'] as const;

// Not translated
const OPEN_ROWS = 'PUT ops/custom-event-rows';

type Row = Schema<'SingleEvent'>;

const dataOf = (row: Row): Record<string, unknown> => row.data as Record<string, unknown>;

/** The events behind a point of the chart, or behind the whole chart. */
export interface Selection {
  title: string;
  window: Pick<RowsQuery, 'from' | 'to' | 'period' | 'tz'>;
  filters: Filter[];
}

interface RowsDialogProps {
  view: View;
  selection: Selection;
  onClose: () => void;
}

export function RowsDialog({ view, selection, onClose }: RowsDialogProps): VNode {
  const { title, window, filters } = selection;
  const { type, field } = view;
  const [order, setOrder] = useState<Pick<RowsQuery, 'sort' | 'order'>>({});
  const query = { ...selectEvents(view, filters), ...window };
  const events = useQuery(ROWS, { query: { ...query, ...order, limit: ROWS_MAX } });
  // The table stays while another order loads, so that it keeps its focus and its sorted column.
  const loaded = useRef(events.data);
  loaded.current = events.data ?? loaded.current;

  /** The time isn't a key, so its column sorts the newest events. */
  function sortBy(label: string, isDescending: boolean): void {
    const sort = [field, 'user_id', 'project_id', ...OPTIONAL_KEYS].find(key => key && keyName(key) === label);
    setOrder(sort ? { sort, order: isDescending ? 'desc' : 'asc' } : {});
  }

  function describePage(count: number): string {
    return order.sort
      ? t('These are the first {count, number} by {key}. The CSV file has all.', { count, key: keyName(order.sort) })
      : t('These are the newest {count, number}. The CSV file has all.', { count });
  }

  if (events.error instanceof ApiError && events.error.code === 'scope_missing' && !lacksOperationsApi())
    return (
      <Dialog title={subjectName(view)} onClose={onClose}>
        <Empty title={t('Only operators can list single events')}>
          {type && type !== 'custom'
            ? t('To list work events, sign in with a key that has the scope operations.')
            : t('An operator can open custom events to everyone with {request}.', { request: OPEN_ROWS })}
        </Empty>
      </Dialog>
    );
  return (
    <Dialog title={subjectName(view)} isWide onClose={onClose}>
      <Load query={{ ...events, data: events.error ? undefined : loaded.current }}>
        {page => (
          <div class="event-rows stack" aria-busy={!events.data}>
            <MissingEvents reasons={page.incomplete_reasons} />
            {page.hidden_fields.length > 0 && (
              <p class="muted small">
                <HiddenTexts subject={view} keys={page.hidden_fields} />
              </p>
            )}
            <Table
              title={title}
              subtitle={<bdi>{describeFilters(filters).join(', ')}</bdi>}
              actions={<CopyAs route={ROWS} query={{ ...query, ...order }} />}
              columns={columns(page, field)}
              rows={page.rows}
              rowKey={row => row.event_id}
              empty={<p class="muted">{t('No events in this period')}</p>}
              onDownload={() => download(ROWS, { query }, `${view.name ?? type}.csv`)}
              onSort={sortBy}
              footer={page.next_cursor && <p class="event-count muted small">{describePage(page.rows.length)}</p>}
            />
          </div>
        )}
      </Load>
    </Dialog>
  );
}

/** The measured field has a column of its own, so that sorting finds the events behind a spike. */
function columns({ rows, user_names, project_names }: Schema<'EventRows'>, field?: string): Column<Row>[] {
  const optional = OPTIONAL_KEYS.filter(key => rows.some(row => row[key]));
  const measured = (field ? [field] : []).map((label): Column<Row> => {
    const value = (row: Row): number | null => {
      const found = dataOf(row)[label.slice('data.'.length)];
      return typeof found === 'number' ? found : null;
    };
    return { label, isNumber: true, isAnswer: true, value, cell: row => formatSignificant(value(row)) };
  });
  return [
    {
      label: t('Time'),
      value: row => row.timestamp,
      cell: row => formatDate(row.timestamp, { hour: '2-digit', minute: '2-digit', second: '2-digit' }),
    },
    ...measured,
    { label: keyName('user_id'), value: row => displayName(user_names, row.user_id) },
    { label: keyName('project_id'), value: row => displayName(project_names, row.project_id) },
    ...optional.map(key => ({ label: keyName(key), value: (row: Row) => row[key] })),
    { label: t('Fields'), wraps: true, cell: row => <Fields row={row} /> },
  ];
}

function Fields({ row }: { row: Row }): VNode {
  return (
    <span class="event-fields">
      {Object.entries(dataOf(row)).map(([key, value]) => (
        <span key={key}>
          <bdi class="muted">{key}</bdi> <bdi>{formatField(value)}</bdi>
        </span>
      ))}
      <span class="event-id muted small">{t('Event id {id}', { id: row.event_id })}</span>
    </span>
  );
}

/** An array, such as the points of a polygon, can be longer than the dialog. */
function formatField(value: unknown): string {
  if (!Array.isArray(value)) return `${value}`;
  const json = JSON.stringify(value);
  return json.length > ARRAY_CHARACTERS_MAX ? `${json.slice(0, ARRAY_CHARACTERS_MAX)}…` : json;
}
