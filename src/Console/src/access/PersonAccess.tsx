import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { can } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { rich, t } from '../i18n/messages';
import { pageUrl } from '../shell/location';
import { Card } from '../ui/Card';
import { ActionButton } from '../ui/Form';
import { Load } from '../ui/Messages';
import { GrantList } from './GrantList';
import { LinksDialog } from './LinksDialog';

/** The card on a person's page. Only leads see it. */
export function PersonAccess({ userId, name }: { userId: string; name: string }): VNode {
  const input = { query: { user_id: userId } };
  const list = useQuery('/api/v1/access', input, 20_000);
  const [invitation, setInvitation] = useState<Schema<'Invitation'>>();

  async function invite(): Promise<void> {
    setInvitation(await request('post', '/api/v1/access/annotators', input));
    list.reload();
  }

  return (
    <Card
      title={t('Access')}
      subtitle={
        can('pay')
          ? rich(
              'With an invitation, this person sees their own hours, tasks and pay. ' +
                'You can also <link>send several invitations at once</link>.',
              { link: text => <a href={pageUrl('access')}>{text}</a> },
            )
          : t('Inviting a person needs the scope pay, because they see their own pay.')
      }
      actions={can('pay') && <ActionButton onClick={invite}>{t('Invite')}</ActionButton>}
    >
      <Load query={list}>
        {({ grants }) => (
          <GrantList
            grants={grants}
            nameOf={grant => (grant.user_id === userId ? name : `${name} (${grant.user_id})`)}
            empty={t('This person has no key and no open invitation.')}
            onChange={list.reload}
          />
        )}
      </Load>
      {invitation && <LinksDialog invitations={[{ ...invitation, name }]} onClose={() => setInvitation(undefined)} />}
    </Card>
  );
}
