import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Schema } from '../api/client';
import { can, canCorrect, canManage, canOperate, canSeeTeam, lacksOperationsApi } from '../api/identity';
import { useLive } from '../api/useLiveQuery';
import { useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { CorrectionHint } from '../imports/CorrectionHint';
import { FileImport } from '../imports/FileImport';
import { ImportList } from '../imports/ImportList';
import { listProjects } from '../shell/Filters';
import { lazy } from '../shell/lazy';
import { rootUrl } from '../shell/location';
import { OperationsHint } from '../shell/OperationsHint';
import { Page } from '../shell/Page';
import { timeZone } from '../shell/selection';
import { Card } from '../ui/Card';
import { formatLatest } from '../ui/format';
import { Banner, ErrorMessage, Load } from '../ui/Messages';
import { Connectors, needsAttention } from './Connectors';
import { EventCounts, EventProblems } from './IncomingEvents';
import { LabelSources } from './LabelSources';
import { byLatestWork, LatestWork, type Project, workUrl } from './LatestWork';
import './sources.css';

const FirstEvent = lazy(async () => (await import('../firstEvent/FirstEvent')).FirstEvent);

const [CONNECTORS_REFRESH_MS, EVENTS_REFRESH_MS] = [3000, 30_000];

export function SourcesPage(): VNode {
  const connectors = useQuery('/api/v1/connectors', canOperate() ? {} : null, CONNECTORS_REFRESH_MS);
  const projectList = useLive(canSeeTeam() ? 'projects' : null, listProjects);
  const query = { period: 'last_7_days', tz: timeZone() };
  const events = useQuery('/api/v1/stats/quality', canSeeTeam() ? { query } : null, EVENTS_REFRESH_MS);
  const [undoneId, setUndoneId] = useState<string>();
  const projects = projectList.data?.toSorted(byLatestWork) ?? [];
  const tools = connectors.data?.connectors ?? [];
  const unhealthy = tools.filter(needsAttention).length;

  const syncTimes = tools.map(tool => tool.last_sync_at).join('');
  useEffect(() => {
    if (syncTimes) projectList.reload();
  }, [syncTimes]);

  return (
    <Page title={t('Sources')} subtitle={t("Where Pipeline gets your team's work from")}>
      {unhealthy > 0 && (
        <Banner
          tone="warn"
          title={t('{n, plural, one {# connector needs} other {# connectors need}} attention.', { n: unhealthy })}
        />
      )}
      {canSeeTeam() && (
        <Load query={projectList}>{() => !unhealthy && <Headline projects={projects} tools={tools} />}</Load>
      )}
      {can('events') && <FileImport undoneId={undoneId} workUrl={workUrl(projects)} />}
      {canCorrect() ? <ImportList hasWork={projectList.data?.length !== 0} onUndo={setUndoneId} /> : <CorrectionHint />}
      {canOperate() && <Connectors query={connectors} />}
      <ErrorMessage error={events.error} onRetry={events.reload} />
      {events.data && <EventProblems quality={events.data} projects={projects} />}
      {projects.length > 0 && <LatestWork projects={projects} />}
      {canManage('team') && <LabelSources />}
      {lacksOperationsApi() && (
        <p class="muted">
          <OperationsHint />
        </p>
      )}
      {can('events') && <SendEvents />}
      {!!events.data?.received && <EventCounts {...events.data} />}
    </Page>
  );
}

function Headline({ projects, tools }: { projects: Project[]; tools: Schema<'ConnectorStatus'>[] }): VNode {
  const [latest] = projects;
  if (latest?.last_activity) {
    const when = formatLatest(latest.last_activity, latest.last_activity_time_unknown);
    const link = (
      <a class="button" href={workUrl(projects)}>
        {projects.length > 1 ? t('See the projects') : t('See the project')}
      </a>
    );
    return <Banner tone="accent" title={t('The latest work was done {when}.', { when })} action={link} />;
  }
  return (
    <Banner tone="accent" title={t('No work has arrived yet.')}>
      {nextStep(tools)}
    </Banner>
  );
}

function nextStep(tools: Schema<'ConnectorStatus'>[]): string {
  if (tools.some(tool => !tool.last_sync_at)) return t('The first sync is under way. This page updates by itself.');
  if (!can('events')) return t("Your key can't add work. An admin can connect a tool or import a file.");
  return canOperate() && can('keys')
    ? t('Import a file, connect Label Studio or CVAT, or send events from your own tool.')
    : t('Import a file, or ask an admin to connect Label Studio or CVAT.');
}

/** Leads see no code until they ask for it. A key that can only send belongs to a developer. */
function SendEvents(): VNode {
  const [isOpen, setIsOpen] = useState(!canSeeTeam());
  return (
    <Card
      title={t('Send events')}
      subtitle={t('From your own tool, over HTTP or Kafka')}
      actions={
        <a href={`${rootUrl}docs`} target="_blank" rel="noreferrer">
          {t('API reference')}
        </a>
      }
    >
      {isOpen ? (
        <FirstEvent />
      ) : (
        <div>
          <button type="button" onClick={() => setIsOpen(true)}>
            {t('Send a first event')}
          </button>
        </div>
      )}
    </Card>
  );
}
