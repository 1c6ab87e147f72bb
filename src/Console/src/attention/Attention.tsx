import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Schema } from '../api/client';
import { canManage, me } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { Incomplete } from '../shell/Incomplete';
import { PersonLink, ProjectLink, TaskLink } from '../shell/links';
import { pageUrl } from '../shell/location';
import { selectedProject, timeZone } from '../shell/selection';
import { Card } from '../ui/Card';
import { Definition } from '../ui/Definition';
import { formatCode, formatCount } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Badge, Load } from '../ui/Messages';
import { KINDS } from './kinds';
import './attention.css';

const REFRESH_MS = 300_000;
const PAUSED_REFRESH_MS = 30_000;

/** What needs attention now, in the selected project or in all. It ignores the selected period. */
export function Attention(): VNode {
  const query = { project_id: selectedProject(), tz: timeZone() };
  const [isPaused, setPaused] = useState(false);
  const attention = useQuery('/api/v1/stats/attention', { query }, isPaused ? PAUSED_REFRESH_MS : REFRESH_MS);
  useEffect(() => setPaused(attention.data?.checks_paused ?? false), [attention.data]);
  return (
    <div class="attention stack">
      <Load query={attention}>
        {list => (
          <>
            <Incomplete title={warningOf(list)} reasons={list.incomplete_reasons} />
            {list.items.length > 0 ? <Items {...list} /> : list.is_complete && <AllClear {...list} />}
          </>
        )}
      </Load>
    </div>
  );
}

function warningOf({ checks_paused, items }: Schema<'AttentionList'>): string {
  if (checks_paused) return 'Most “Needs attention” checks are paused until all work is counted';
  return items.length > 0
    ? '“Needs attention” may be incomplete'
    : 'Nothing needs attention so far, but the data may be incomplete';
}

function AllClear({ projects, people }: Schema<'AttentionList'>): VNode {
  return (
    <p class="card attention-clear" role="status">
      <Icon name="check" />
      <span>
        <strong>Nothing needs attention.</strong>{' '}
        <span class="muted">
          {projects > 0
            ? `Checked reviews, stuck tasks, acceptance rates, daily work, tools and sources for ${formatCount(people, 'person', 'people')}.`
            : 'There was no work in the last three weeks. The checks start when events arrive.'}
        </span>
      </span>
    </p>
  );
}

function Items({ items, more }: Schema<'AttentionList'>): VNode {
  const hint = selectedProject() ? '' : ' Open a project to see its own list.';
  const hidden = more > 0 ? ` ${formatCount(more, 'more item')} didn't fit.${hint}` : '';
  return (
    <Card title="Needs attention" subtitle={`Most urgent first.${hidden}`}>
      <ol class="attention-items">
        {items.map(item => (
          <Item key={item.text} {...item} />
        ))}
      </ol>
    </Card>
  );
}

function Item(item: Schema<'AttentionItem'>): VNode {
  const { kind, project_id: projectId, task_ids: taskIds } = item;
  const { label, tone, detail } = KINDS[kind] ?? { label: formatCode(kind), tone: 'warn' };
  return (
    <li>
      <div>
        <Badge tone={tone}>{label}</Badge>
        <Definition label={label} definition={item.definition} />
      </div>
      <div>
        <p class="strong">{item.text}</p>
        <p class="muted">{detail?.(item.evidence, item)}</p>
        {projectId && taskIds.length > 0 && (
          <p class="row muted">
            Oldest tasks:{' '}
            {taskIds.map(id => (
              <TaskLink key={id} projectId={projectId} id={id} />
            ))}
          </p>
        )}
      </div>
      <div class="row">
        {kind === 'silent_source' && canManage('team') && <a href={pageUrl('calendar')}>Add days off</a>}
        {item.question ? (
          <a href={pageUrl('quality', { project: projectId, question: item.question })}>See scores</a>
        ) : item.user_id ? (
          <PersonLink id={item.user_id} name={item.user_name} />
        ) : kind === 'silent_source' && me.project_id === null ? (
          <a href={pageUrl('sources')}>Sources</a>
        ) : (
          projectId && !selectedProject() && <ProjectLink id={projectId} name={item.project_name} />
        )}
      </div>
    </li>
  );
}
