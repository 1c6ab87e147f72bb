import type { VNode } from 'preact';
import { ApiError } from '../api/ApiError';
import { download, type Schema } from '../api/client';
import { lacksOperationsApi } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { Incomplete } from '../shell/Incomplete';
import { formatSignificant } from '../ui/chartScale';
import { Dialog } from '../ui/Dialog';
import { formatDate } from '../ui/format';
import { Banner, Empty, Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { CopyAs } from './CopyAs';
import { describeFilter, type Filter } from './filters';
import { displayName, keyName } from './groups';
import { ROWS, type RowsQuery, selectEvents, type View } from './view';

const ROWS_MAX = 500;

// Not translated
const OPEN_ROWS = 'PUT ops/custom-event-rows';

type Row = Schema<'SingleEvent'>;

const dataOf = (row: Row): Record<string, unknown> => row.data as Record<string, unknown>;

/** The events behind a point of the chart, or behind the whole chart. */
export interface Selection {
  title: string;
  window: Pick<RowsQuery, 'from' | 'to' | 'period' | 'tz'>;
  filters: Filter[];
  /** Whether the point is of the group (other). */
  hasOtherGroups?: boolean;
}

interface RowsDialogProps {
  view: View;
  selection: Selection;
  onClose: () => void;
}

export function RowsDialog({ view, selection, onClose }: RowsDialogProps): VNode {
  const { title, window, filters, hasOtherGroups } = selection;
  const { name, field } = view;
  const query = { ...selectEvents(name, filters), ...window };
  const events = useQuery(ROWS, { query: { ...query, limit: ROWS_MAX } });
  if (events.error instanceof ApiError && events.error.code === 'scope_missing' && !lacksOperationsApi())
    return (
      <Dialog title={name} onClose={onClose}>
        <Empty title={t('Only operators can list single events')}>
          {t('An operator can open custom events to everyone with {request}.', { request: OPEN_ROWS })}
        </Empty>
      </Dialog>
    );
  return (
    <Dialog title={name} isWide onClose={onClose}>
      <Load query={events}>
        {page => (
          <>
            <Incomplete title={t('Some events may be missing.')} reasons={page.incomplete_reasons} />
            {hasOtherGroups && (
              <Banner tone="neutral">
                {t('No filter selects this group, so the list also has the events of other groups.')}
              </Banner>
            )}
            <Table
              title={title}
              subtitle={<bdi>{filters.map(describeFilter).join(', ')}</bdi>}
              actions={<CopyAs route={ROWS} query={query} />}
              columns={columns(page, field)}
              rows={page.rows}
              empty={<p class="muted">{t('No events in this period')}</p>}
              onDownload={() => download(ROWS, { query }, `${name}.csv`)}
              footer={
                page.next_cursor && (
                  <p class="muted small">
                    {t('These are the newest {count, number}. The CSV file has all.', { count: page.rows.length })}
                  </p>
                )
              }
            />
          </>
        )}
      </Load>
    </Dialog>
  );
}

/** The measured field has a column of its own, so that sorting finds the events behind a spike. */
function columns({ rows, user_names, project_names }: Schema<'EventRows'>, field?: string): Column<Row>[] {
  const optional = (['tool', 'version', 'task_id'] as const).filter(key => rows.some(row => row[key]));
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
    { label: t('Fields'), wraps: true, cell: row => <Fields data={dataOf(row)} /> },
  ];
}

function Fields({ data }: { data: Record<string, unknown> }): VNode {
  return (
    <span class="event-fields">
      {Object.entries(data).map(([key, value]) => (
        <span key={key}>
          <bdi class="muted">{key}</bdi> <bdi>{`${value}`}</bdi>
        </span>
      ))}
    </span>
  );
}
