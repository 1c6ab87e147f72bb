import type { VNode } from 'preact';
import { can, canOperate, canSeeTeam, lacksOperationsApi, me } from '../api/identity';
import { useAsync, useQuery } from '../api/useQuery';
import { listProjects } from '../shell/Filters';
import { rootUrl } from '../shell/location';
import { OperationsHint } from '../shell/Navigation';
import { Page } from '../shell/Page';
import { Card, Code } from '../ui/Card';
import { formatAgo, formatCount } from '../ui/format';
import { Banner } from '../ui/Messages';
import { Connectors, needsAttention } from './Connectors';
import { FileImport } from './FileImport';
import { IncomingEvents } from './IncomingEvents';
import './sources.css';

const [CONNECTORS_REFRESH_MS, PROJECTS_REFRESH_MS] = [3000, 10_000];

export function SourcesPage(): VNode {
  const connectors = useQuery('/api/v1/connectors', canOperate() ? {} : null, CONNECTORS_REFRESH_MS);
  const projects = useAsync(canSeeTeam() ? 'projects' : null, listProjects, PROJECTS_REFRESH_MS);
  const unhealthy = connectors.data?.connectors.filter(needsAttention).length;
  const latest = Math.max(0, ...(projects.data ?? []).map(project => Date.parse(project.last_activity ?? '') || 0));

  return (
    <Page title="Sources" subtitle="Where Pipeline gets your team's work from">
      {unhealthy ? (
        <Banner tone="warn" title={`${formatCount(unhealthy, 'connector needs', 'connectors need')} attention.`} />
      ) : (
        projects.data && (
          <Banner
            tone="accent"
            title={latest ? `The latest work was done ${formatAgo(latest)}.` : 'No work has arrived yet.'}
          >
            {!can('events') && "Your key can't add work. An admin can connect a tool or import a file."}
          </Banner>
        )
      )}
      {canOperate() && <Connectors query={connectors} />}
      {lacksOperationsApi() && (
        <Card title="Connectors">
          <p class="muted">
            <OperationsHint />
          </p>
        </Card>
      )}
      {can('events') && (
        <div class="columns source-cards">
          <FileImport />
          <SendEvents />
        </div>
      )}
      {canSeeTeam() && <IncomingEvents projects={projects} />}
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
