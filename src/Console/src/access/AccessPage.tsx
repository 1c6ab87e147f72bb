import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { can } from '../api/identity';
import { useAsync, useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { listProjects } from '../shell/Filters';
import { Page } from '../shell/Page';
import { Card } from '../ui/Card';
import { compareText, formatList, personName, projectName } from '../ui/format';
import { Load } from '../ui/Messages';
import { GrantList } from './GrantList';
import { InviteClient, InvitePeople, type Option } from './InviteDialogs';
import { LinksDialog, type NewLinks } from './LinksDialog';

const PEOPLE_MAX = 5000;

interface Directory {
  /** Names by id. */
  people: Map<string, string>;
  projects: Map<string, string>;
  archivedPeople: string[];
}

export function AccessPage(): VNode {
  const list = useQuery('/api/v1/access', {});
  const directory = useAsync('directory', loadDirectory);
  const [form, setForm] = useState<'people' | 'client'>();
  const [links, setLinks] = useState<NewLinks>();
  const close = (): void => setForm(undefined);

  function showLinks(created: NewLinks): void {
    close();
    setLinks(created);
    list.reload();
  }

  function content(grants: Schema<'Grant'>[], { people, projects, archivedPeople }: Directory): VNode {
    const notOffered = new Set([...archivedPeople, ...grants.map(grant => grant.person_id)]);
    return (
      <div class="columns">
        <Card
          title={t('Annotators')}
          subtitle={t('They see their own hours, tasks and pay.')}
          actions={
            can('pay') && (
              <button type="button" onClick={() => setForm('people')}>
                {t('Invite people')}
              </button>
            )
          }
        >
          <GrantList
            grants={grants.filter(grant => grant.person_id)}
            nameOf={({ person_id }) => people.get(`${person_id}`) ?? `${person_id}`}
            empty={
              can('pay')
                ? t('No annotator has a key or an open invitation.')
                : t('Inviting people needs the scope pay.')
            }
            onChange={list.reload}
          />
        </Card>
        <Card
          title={t('Clients')}
          subtitle={t('They see progress, and nothing about people.')}
          actions={
            <button type="button" onClick={() => setForm('client')}>
              {t('Invite a client')}
            </button>
          }
        >
          <GrantList
            grants={grants.filter(grant => !grant.person_id)}
            nameOf={grant => grant.name}
            detailOf={grant => formatList(grant.project_ids.map(id => projects.get(id) ?? id))}
            empty={t('No client has a key or an open invitation.')}
            onChange={list.reload}
          />
        </Card>
        {form === 'people' && (
          <InvitePeople
            options={[...people].filter(([id]) => !notOffered.has(id))}
            onCreated={showLinks}
            onClose={close}
          />
        )}
        {form === 'client' && <InviteClient options={[...projects]} onCreated={showLinks} onClose={close} />}
      </div>
    );
  }

  return (
    <Page title={t('Access')} subtitle={t('Invite annotators and clients with a link that works once.')}>
      <Load query={directory}>{names => <Load query={list}>{({ grants }) => content(grants, names)}</Load>}</Load>
      {links && <LinksDialog {...links} onClose={() => setLinks(undefined)} />}
    </Page>
  );
}

async function loadDirectory(signal: AbortSignal): Promise<Directory> {
  const users: Schema<'KnownUser'>[] = [];
  let cursor: string | undefined;
  do {
    const page = await request('get', '/api/v1/users', { query: { limit: 500, cursor } }, signal);
    users.push(...page.users);
    cursor = page.next_cursor ?? undefined;
  } while (cursor && users.length < PEOPLE_MAX);
  const projects = (await listProjects(signal)).map((project): Option => [project.project_id, projectName(project)]);
  return {
    people: distinctNames(users.map(user => [user.user_id, personName(user)])),
    projects: distinctNames(projects),
    archivedPeople: users.filter(user => 'archived' in user).map(user => user.user_id),
  };
}

/** Adds the id to a name that occurs twice, so that a link doesn't go to the wrong person. */
function distinctNames(options: Option[]): Map<string, string> {
  const counts = new Map<string, number>();
  for (const [, name] of options) counts.set(name, (counts.get(name) ?? 0) + 1);
  const sorted = options.toSorted(([, a], [, b]) => compareText(a, b));
  return new Map(sorted.map(([id, name]) => [id, counts.get(name) === 1 ? name : `${name} (${id})`]));
}
