import type { VNode } from 'preact';
import { request, type Schema } from '../api/client';
import { canManage } from '../api/identity';
import { type Query, useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { ProjectLink } from '../shell/links';
import { ActionButton } from '../ui/Form';
import { sentences } from '../ui/format';

function useArchive(): Query<Schema<'ArchivedProjects'>> {
  return useQuery('/api/v1/team/archived-projects', canManage('team') ? {} : null);
}

export function ArchiveProject({ id }: { id: string }): VNode | null {
  const { data, reload } = useArchive();
  if (!data) return null;
  const isArchived = data.projects.some(p => p.project_id === id);
  const toggle = (): Promise<void> =>
    request(isArchived ? 'delete' : 'put', '/api/v1/team/archived-projects/{project_id}', {
      path: { project_id: id },
    }).then(reload);
  return (
    <div class="row">
      <ActionButton onClick={toggle}>{isArchived ? t('Restore project') : t('Archive project')}</ActionButton>
      <span class="muted">
        {sentences(
          isArchived ? t('This project is archived.') : t('Hides it from the list of projects.'),
          t('Its hours and pay still count.'),
        )}
      </span>
    </div>
  );
}

export function ArchivedProjects(): VNode | null {
  const projects = useArchive().data?.projects;
  if (!projects?.length) return null;
  return (
    <details>
      <summary>
        {t('{n, plural, one {# archived project} other {# archived projects}}', { n: projects.length })}
      </summary>
      <ul class="stack">
        {projects.map(p => (
          <li key={p.project_id}>
            <ProjectLink id={p.project_id} name={p.project_name} />
          </li>
        ))}
      </ul>
    </details>
  );
}
