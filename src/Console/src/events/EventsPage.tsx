import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { download, type Schema } from '../api/client';
import { can, canCorrect, me } from '../api/identity';
import { useLiveQuery } from '../api/useLiveQuery';
import { useQuery } from '../api/useQuery';
import { FirstEvent } from '../firstEvent/FirstEvent';
import { t } from '../i18n/messages';
import { PeriodFilter, ProjectFilter, TimeZoneFilter } from '../shell/Filters';
import { currentUrl, navigate, pageUrl, param } from '../shell/location';
import { Page } from '../shell/Page';
import { selectedProject, selectedWindow } from '../shell/selection';
import { Card } from '../ui/Card';
import { ActionButton } from '../ui/Form';
import { formatList } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Badge, Banner, Empty, Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { AlertDialog } from './AlertDialog';
import { Controls } from './Controls';
import { CopyAs } from './CopyAs';
import { CHART_GROUPS, EventChart } from './EventChart';
import { HiddenTexts, MissingEvents } from './Gaps';
import { GroupTable } from './GroupTable';
import { keyName, valueName } from './groups';
import { RowsDialog, type Selection } from './RowsDialog';
import { findListed, type ListedSubject, listSubjects, readSubject, type Subject, subjectName } from './subjects';
import { analysisUrl, readView, SERIES, toQuery, type View } from './view';
import './events.css';

function subjectColumns(selected?: ListedSubject): Column<ListedSubject>[] {
  return [
    {
      label: t('event::Name'),
      value: ({ subject }) => subjectName(subject),
      cell: listed => (
        <>
          <a
            href={pageUrl('events', { ...listed.subject, bucket: param('bucket') })}
            aria-current={listed === selected}
          >
            {subjectName(listed.subject)}
          </a>{' '}
          {listed.subject.type && <Badge tone="neutral">{t('event::Type')}</Badge>}
        </>
      ),
    },
    { label: t('result::Count'), isNumber: true, value: ({ seen }) => seen.count },
  ];
}

export function EventsPage(): VNode {
  const names = useLiveQuery('/api/v1/stats/events', { query: { ...selectedWindow(), project_id: selectedProject() } });
  const subject = readSubject() ?? (names.data && listSubjects(names.data)[0]?.subject);
  const [hasArrived, setHasArrived] = useState(false);
  // A shared link must keep its event when another one becomes the most frequent.
  useLayoutEffect(() => {
    if (subject && !readSubject()) navigate(currentUrl({ ...subject }), { replace: true });
  });
  return (
    <Page title={t('Events')} controls={<EventFilters subject={subject} />}>
      <Load query={names}>
        {list =>
          subject ? (
            <Explorer list={list} view={readView(subject)} />
          ) : (
            <>
              <MissingEvents reasons={list.incomplete_reasons} />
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
function EventFilters({ subject }: { subject?: Subject }): VNode {
  const query = { ...selectedWindow(), ...subject, group_by: 'project_id' };
  const { data } = useQuery(SERIES, subject && !me.project_id ? { query } : null);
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
  const subjects = listSubjects(list);
  const listed = findListed(subjects, view);
  const query = { ...toQuery(view), bucket: view.bucket };
  const series = useLiveQuery(SERIES, { query: { ...query, groups: CHART_GROUPS } });
  // The percentiles of the whole window can't be computed from those of its buckets.
  const totals = useLiveQuery(SERIES, { query: toQuery(view) });
  const [selection, setSelection] = useState<Selection>();
  const [isAlerting, setIsAlerting] = useState(false);
  const missing = totals.data?.missing_fields ?? [];
  const hidden = totals.data?.hidden_fields ?? [];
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
      onClick={() => download(SERIES, { query: { ...query, format } }, `${view.name ?? view.type}.${format}`)}
    >
      <Icon name="download" /> {format.toUpperCase()}
    </ActionButton>
  ));
  return (
    <>
      <MissingEvents reasons={totals.data?.incomplete_reasons} />
      {hidden.length > 0 && (
        <Banner tone="warn">
          <HiddenTexts subject={view} keys={hidden} />
        </Banner>
      )}
      {listed && missing.length > 0 && (
        <Banner tone="warn">
          {t('No event in this period has {fields}.', { fields: formatList(missing.map(keyName)) })}
        </Banner>
      )}
      <div class="events">
        <Table
          title={t('All events')}
          subtitle={list.has_more && t('Only the most frequent are listed.')}
          columns={subjectColumns(listed)}
          rows={subjects}
          pageSize={10}
          empty={<p class="muted">{t('No events in this period')}</p>}
        />
        <Card
          title={subjectName(view)}
          actions={[
            alertButton,
            analyzeLink,
            listButton,
            <CopyAs key="copy" route={SERIES} query={query} />,
            downloads,
          ]}
        >
          <Controls view={view} fields={listed?.seen.fields ?? []} />
          <Load query={totals}>
            {({ rows }) => (
              <Load query={series}>
                {report => <EventChart view={view} report={report} totals={rows} onSelect={setSelection} />}
              </Load>
            )}
          </Load>
          {listed?.seen.has_hidden_texts && hidden.length === 0 && (
            <p class="muted small">
              <HiddenTexts subject={view} keys={listed.seen.hidden_fields.map(name => `data.${name}`)} />
            </p>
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
