import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { canManage, me } from '../api/identity';
import { codeText } from '../i18n/codeText';
import { t } from '../i18n/messages';
import { PersonLink, ProjectLink, TaskLink } from '../shell/links';
import { pageUrl } from '../shell/location';
import { selectedProject } from '../shell/selection';
import { Card } from '../ui/Card';
import { Definition } from '../ui/Definition';
import { formatCode, sentences } from '../ui/format';
import { Badge } from '../ui/Messages';
import { KINDS } from './kinds';

type Item = Schema<'AttentionItem'>;

export function Findings({ items, more }: Schema<'AttentionList'>): VNode {
  const subtitle = sentences(
    t('Most urgent first.'),
    more > 0 && t("{more, plural, one {# more item} other {# more items}} didn't fit.", { more }),
    more > 0 && !selectedProject() && t('Open a project to see its own list.'),
  );
  return (
    <Card title={t('Needs attention')} subtitle={subtitle}>
      <ol class="attention-items">
        {items.map(item => (
          <Finding key={item.text} {...item} />
        ))}
      </ol>
    </Card>
  );
}

function Finding(item: Item): VNode {
  const { project_id: projectId, task_ids: taskIds } = item;
  const kind = KINDS[item.kind];
  const label = kind?.label ?? formatCode(item.kind);
  const evidence = (name: string): number => item.evidence[name] ?? 0;
  return (
    <li>
      <div>
        <Badge tone={kind?.tone ?? 'warn'}>{label}</Badge>
        <Definition label={label} definition={() => codeText('attention', item.kind) ?? item.definition} />
      </div>
      <div>
        <p class="strong">
          {projectId && !selectedProject() && (
            <>
              <ProjectLink id={projectId} name={item.project_name} />
              {' · '}
            </>
          )}
          {kind?.text(evidence, item) ?? item.text}
        </p>
        <p class="muted">{kind?.detail?.(evidence, item)}</p>
        {projectId && taskIds.length > 0 && (
          <p class="row muted">
            {t('Oldest tasks:')}{' '}
            {taskIds.map(id => (
              <TaskLink key={id} projectId={projectId} id={id} />
            ))}
          </p>
        )}
      </div>
      <div class="row">
        <Links {...item} />
      </div>
    </li>
  );
}

function Links({ kind, project_id: project, question, tool, user_id, user_name }: Item): VNode | null {
  if (question) return <a href={pageUrl('quality', { project, question })}>{t('See scores')}</a>;
  if (user_id) return <PersonLink id={user_id} name={user_name} />;
  // A finding is about now, so the link drops the selected period.
  if (kind === 'failing_tool' || kind === 'slow_tool')
    return <a href={pageUrl('tools', { tool, project, period: null, from: null, to: null })}>{t('See the tool')}</a>;
  if (kind !== 'silent_source') return null;
  return (
    <>
      {canManage('team') && <a href={pageUrl('calendar')}>{t('Add days off')}</a>}
      {me.project_id === null && <a href={pageUrl('sources')}>{t('Sources')}</a>}
    </>
  );
}
