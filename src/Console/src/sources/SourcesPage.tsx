import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { can, canCorrect, canManage, canOperate, canSeeTeam, lacksOperationsApi, me } from '../api/identity';
import { useLive } from '../api/useLiveQuery';
import { useQuery } from '../api/useQuery';
import { CorrectionHint } from '../imports/CorrectionHint';
import { FileImport } from '../imports/FileImport';
import { ImportList } from '../imports/ImportList';
import { listProjects } from '../shell/Filters';
import { rootUrl } from '../shell/location';
import { OperationsHint } from '../shell/Navigation';
import { Page } from '../shell/Page';
import { Card, Code } from '../ui/Card';
import { formatCount, formatLatest } from '../ui/format';
import { Banner } from '../ui/Messages';
import { Connectors, needsAttention } from './Connectors';
import { byLatestWork, IncomingEvents } from './IncomingEvents';
import { LabelSources } from './LabelSources';

const CONNECTORS_REFRESH_MS = 3000;

export function SourcesPage(): VNode {
  const connectors = useQuery('/api/v1/connectors', canOperate() ? {} : null, CONNECTORS_REFRESH_MS);
  const projects = useLive(canSeeTeam() ? 'projects' : null, listProjects);
  const unhealthy = connectors.data?.connectors.filter(needsAttention).length;
  const latest = projects.data?.toSorted(byLatestWork)[0];
  const [undoneId, setUndoneId] = useState<string>();

  return (
    <Page title="Sources" subtitle="Where Pipeline gets your team's work from">
      {unhealthy ? (
        <Banner tone="warn" title={`${formatCount(unhealthy, 'connector needs', 'connectors need')} attention.`} />
      ) : (
        projects.data && (
          <Banner
            tone="accent"
            title={
              latest?.last_activity
                ? `The latest work was done ${formatLatest(latest.last_activity, latest.last_activity_time_unknown)}.`
                : 'No work has arrived yet.'
            }
          >
            {!can('events') && "Your key can't add work. An admin can connect a tool or import a file."}
          </Banner>
        )
      )}
      {can('events') && <FileImport undoneId={undoneId} />}
      {canCorrect() ? <ImportList onUndo={setUndoneId} /> : <CorrectionHint />}
      {canOperate() && <Connectors query={connectors} />}
      {lacksOperationsApi() && (
        <Card title="Connectors">
          <p class="muted">
            <OperationsHint />
          </p>
        </Card>
      )}
      {canManage('team') && <LabelSources />}
      {canSeeTeam() && <IncomingEvents projects={projects} />}
      {can('events') && <SendEvents />}
    </Page>
  );
}

const EXAMPLE_TIME = new Date().toISOString();

function SendEvents(): VNode {
  const key = me.requires_key ? `\n  -H "X-API-Key: $PIPELINE_API_KEY" \\` : '';
  const command = `curl "${rootUrl}api/v1/events/batch" \\${key}
  -H 'Content-Type: application/json' -d '{"events": [{
    "user_id": "ada", "project_id": "streets",
    "timestamp": "${EXAMPLE_TIME}",
    "event_type": "annotation",
    "data": {"type": "create", "annotationType": "box",
      "duration": 5000, "success": true}}]}'`;
  return (
    <Card
      title="Send events"
      subtitle="From your own tool, over HTTP or Kafka"
      actions={
        <a href={`${rootUrl}docs`} target="_blank" rel="noreferrer">
          API reference
        </a>
      }
    >
      <Code value={command} />
    </Card>
  );
}
