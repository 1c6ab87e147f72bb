// Links between pages. Each shows a name where there is one, and plain text if the caller may not follow it.
import type { VNode } from 'preact';
import { can, canSeeTeam, me } from '../api/identity';
import { t } from '../i18n/messages';
import { NONE, personName, projectName } from '../ui/format';
import { pageUrl } from './location';

export function PersonLink({ id, name }: { id?: string | null; name?: string | null }): VNode {
  if (!id) return <>{NONE}</>;
  // Importers use such an id for work that no person did.
  if (id.endsWith(':nobody')) return <>{t('System')}</>;
  // A caller that is bound to a user gets no other person's id, but its own may be a pseudonym.
  const user = me.user_id ?? id;
  const label = <bdi>{personName({ user_id: user, user_name: name })}</bdi>;
  return can('figures') ? <a href={pageUrl('person', { user })}>{label}</a> : label;
}

export function ProjectLink({ id, name }: { id: string; name?: string | null }): VNode {
  const label = <bdi>{projectName({ project_id: id, project_name: name })}</bdi>;
  return canSeeTeam() ? <a href={pageUrl('projects', { project: id })}>{label}</a> : label;
}

export function TaskLink({ projectId, id }: { projectId: string; id: string }): VNode {
  const label = <bdi>{id}</bdi>;
  return can('figures') ? <a href={pageUrl('task', { in: projectId, task: id })}>{label}</a> : label;
}
