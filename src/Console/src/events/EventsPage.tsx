import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { download, type Schema } from '../api/client';
import { can, canCorrect, me } from '../api/identity';
import { useLiveQuery } from '../api/useLiveQuery';
import { useQuery } from '../api/useQuery';
import { FirstEvent } from '../firstEvent/FirstEvent';
import { t } from '../i18n/messages';
import { PeriodFilter, ProjectFilter, TimeZoneFilter } from '../shell/Filters';
import { Incomplete } from '../shell/Incomplete';
import { currentUrl, navigate, pageUrl, param } from '../shell/location';
import { Page } from '../shell/Page';
import { selectedProject, selectedWindow } from '../shell/selection';
import { Card } from '../ui/Card';
import { ActionButton } from '../ui/Form';
import { formatList } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Banner, Empty, Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { AlertDialog } from './AlertDialog';
import { Controls } from './Controls';
import { CopyAs } from './CopyAs';
import { EventChart } from './EventChart';
import { GroupTable } from './GroupTable';
import { keyName, valueName } from './groups';
import { RowsDialog, type Selection } from './RowsDialog';
import { analysisUrl, readView, SERIES, toQuery, type View } from './view';
import './events.css';

const NAME_COLUMNS: Column<Schema<'SeenEvent'>>[] = [
  {
    label: t('event::Name'),
    value: event => event.name,
    cell: ({ name }) => (
      <a href={pageUrl('events', { name, bucket: param('bucket') })} aria-current={name === param('name')}>
        {name}
      </a>
    ),
  },
  { label: t('result::Count'), isNumber: true, value: event => event.count },
];

export function EventsPage(): VNode {
  const names = useLiveQuery('/api/v1/stats/events', { query: { ...selectedWindow(), project_id: selectedProject() } });
  const name = param('name') ?? names.data?.events[0]?.name;
  const [hasArrived, setHasArrived] = useState(false);
  // A shared link must keep its event when another one becomes the most frequent.
  useLayoutEffect(() => {
    if (name !== param('name')) navigate(currentUrl({ name }), { replace: true });
  });
  return (
    <Page title={t('Events')} controls={<EventFilters name={name} />}>
      <Load query={names}>
        {list =>
          name ? (
            <Explorer list={list} view={readView(name)} />
          ) : (
            <>
              <Incomplete title={t('Some events may be missing.')} reasons={list.incomplete_reasons} />
              {me.project_id ? (
                <Empty title={t('No events in this period')}>{t('Choose another period.')}</Empty>
              ) : (
                <Card
                  title={hasArrived ? t('No events in this period') : t('Send your first event')}
                  subtitle={t('There are no events in this period. Choose another period, or run an example.')}
                >
                  <FirstEvent
                    onArrival={() => {
                      setHasArrived(true);
                      names.reload();
                    }}
                  />
                </Card>
              )}
            </>
          )
        }
      </Load>
    </Page>
  );
}

/** The usual list of projects lacks those that have only custom events. */
function EventFilters({ name }: { name?: string }): VNode {
  const query = { ...selectedWindow(), name, group_by: 'project_id' };
  const { data } = useQuery(SERIES, name && !me.project_id ? { query } : null);
  const projects = data?.rows.flatMap(row =>
    row.group.project_id ? { project_id: row.group.project_id, project_name: valueName(data, row, 'project_id') } : [],
  );
  return (
    <>
      <ProjectFilter additional={projects} />
      <PeriodFilter />
      <TimeZoneFilter />
    </>
  );
}

function Explorer({ list, view }: { list: Schema<'EventList'>; view: View }): VNode {
  const event = list.events.find(({ name }) => name === view.name);
  const query = { ...toQuery(view), bucket: view.bucket };
  const series = useLiveQuery(SERIES, { query });
  // The percentiles of the whole window can't be computed from those of its buckets.
  const totals = useLiveQuery(SERIES, { query: toQuery(view) });
  const [selection, setSelection] = useState<Selection>();
  const [isAlerting, setIsAlerting] = useState(false);
  const missing = totals.data?.missing_fields ?? [];
  const whole = { title: t('Whole period'), window: selectedWindow(), filters: view.filters };
  const listButton = (
    <button key="list" type="button" class="quiet" onClick={() => setSelection(whole)}>
      <Icon name="menu" /> {t('List events')}
    </button>
  );
  const alertButton = canCorrect() && can('analyses') && (
    <button key="alert" type="button" class="quiet" onClick={() => setIsAlerting(true)}>
      <Icon name="bell" /> {t('Alert when…')}
    </button>
  );
  const analyzeLink = can('analyses') && (
    <a key="analyze" class="button quiet" href={analysisUrl(view, totals.data?.window.from)}>
      <Icon name="chart" /> {t('Analyze')}
    </a>
  );
  const downloads = (['csv', 'xlsx'] as const).map(format => (
    <ActionButton
      key={format}
      class="quiet"
      onClick={() => download(SERIES, { query: { ...query, format } }, `${view.name}.${format}`)}
    >
      <Icon name="download" /> {format.toUpperCase()}
    </ActionButton>
  ));
  return (
    <>
      <Incomplete title={t('Some events may be missing.')} reasons={totals.data?.incomplete_reasons ?? []} />
      {event && missing.length > 0 && (
        <Banner tone="warn">
          {t('No event in this period has {fields}.', { fields: formatList(missing.map(keyName)) })}
        </Banner>
      )}
      <div class="events">
        <Table
          title={t('All events')}
          subtitle={list.has_more && t('Only the most frequent are listed.')}
          columns={NAME_COLUMNS}
          rows={list.events}
          pageSize={8}
          empty={<p class="muted">{t('No events in this period')}</p>}
        />
        <Card
          title={view.name}
          actions={[
            alertButton,
            analyzeLink,
            listButton,
            <CopyAs key="copy" route={SERIES} query={query} />,
            downloads,
          ]}
        >
          <Controls view={view} fields={event?.fields ?? []} />
          <Load query={totals}>
            {({ rows }) => (
              <Load query={series}>
                {report => <EventChart view={view} report={report} totals={rows} onSelect={setSelection} />}
              </Load>
            )}
          </Load>
          {event?.has_hidden_texts && (
            <p class="muted small">{t('Text fields are hidden until an operator makes them readable.')}</p>
          )}
          {event?.needs_replay && (
            <p class="muted small">{t('Nested fields of older events appear after an operator runs a replay.')}</p>
          )}
        </Card>
      </div>
      {totals.data && totals.data.rows.length > 0 && <GroupTable view={view} report={totals.data} />}
      {isAlerting && series.data?.buckets[0] && (
        <AlertDialog view={view} from={series.data.buckets[0]} onClose={() => setIsAlerting(false)} />
      )}
      {selection && <RowsDialog view={view} selection={selection} onClose={() => setSelection(undefined)} />}
    </>
  );
}
