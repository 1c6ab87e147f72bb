import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { t } from '../i18n/messages';
import { Confirm } from '../ui/Confirm';
import { compareText, formatAgo, formatDate } from '../ui/format';
import { Badge } from '../ui/Messages';
import './access.css';

type Grant = Schema<'Grant'>;

interface GrantListProps {
  grants: Grant[];
  nameOf: (grant: Grant) => string;
  detailOf?: (grant: Grant) => ComponentChildren;
  empty: string;
  onChange: () => void;
}

/** Open invitations and active keys, each with a button that revokes it. */
export function GrantList({ grants, nameOf, detailOf, empty, onChange }: GrantListProps): VNode {
  const [revoked, setRevoked] = useState<Grant>();
  if (grants.length === 0 && !revoked) return <p class="muted">{empty}</p>;
  return (
    <>
      <ul class="grants">
        {grants
          .toSorted((a, b) => compareText(nameOf(a), nameOf(b)))
          .map(grant => (
            <li key={grant.id} class="row spread">
              <div>
                <p class="row">
                  <bdi class="strong">{nameOf(grant)}</bdi>
                  {grant.state === 'invited' ? (
                    <Badge tone="accent">{t('Invited')}</Badge>
                  ) : (
                    <Badge tone="good">{t('Has access')}</Badge>
                  )}
                </p>
                {detailOf && <p>{detailOf(grant)}</p>}
                <p class="muted small">{describe(grant)}</p>
              </div>
              <button
                type="button"
                aria-label={t('Revoke access of {name}', { name: nameOf(grant) })}
                onClick={() => setRevoked(grant)}
              >
                {t('Revoke')}
              </button>
            </li>
          ))}
      </ul>
      <RevokeOpen invitations={grants.filter(grant => grant.state === 'invited')} onChange={onChange} />
      {revoked && (
        <Confirm
          title={t('Revoke access of {name}?', { name: nameOf(revoked) })}
          label={t('Revoke')}
          onConfirm={() => revoke([revoked]).finally(onChange)}
          onClose={() => setRevoked(undefined)}
        >
          <p>
            {t(
              'This {state, select, invited {link} other {key}} stops working within seconds. ' +
                'No work is deleted, and you can send a new invitation at any time.',
              { state: revoked.state },
            )}
          </p>
          {grants.some(({ id, person_id }) => id !== revoked.id && person_id && person_id === revoked.person_id) && (
            <p>{t("This person's other links and keys keep working until you revoke them too.")}</p>
          )}
        </Confirm>
      )}
    </>
  );
}

/** For a lead who has lost a whole team's links. */
function RevokeOpen({ invitations, onChange }: { invitations: Grant[]; onChange: () => void }): VNode {
  const [isOpen, setIsOpen] = useState(false);

  async function revokeUnused(): Promise<void> {
    // Some may have been accepted since the list was loaded.
    const { grants } = await request('get', '/api/v1/access', {});
    await revoke(grants.filter(grant => grant.state === 'invited' && invitations.some(({ id }) => id === grant.id)));
  }

  return (
    <>
      {invitations.length > 1 && (
        <button type="button" onClick={() => setIsOpen(true)}>
          {t('Revoke open invitations')}
        </button>
      )}
      {isOpen && (
        <Confirm
          title={t('Revoke open invitations?')}
          label={t('Revoke')}
          onConfirm={() => revokeUnused().finally(onChange)}
          onClose={() => setIsOpen(false)}
        >
          <p>{t('The unused links in this list stop working. Anyone who has accepted theirs keeps access.')}</p>
        </Confirm>
      )}
    </>
  );
}

async function revoke(grants: Grant[]): Promise<void> {
  for (const { id } of grants) await request('delete', '/api/v1/access/{id}', { path: { id } });
}

function describe({ state, expires_at, last_used_at, made_at, made_by }: Grant): string {
  return [
    state === 'active' && (last_used_at ? t('Last used {when}', { when: formatAgo(last_used_at) }) : t('Never used')),
    expires_at && t('Expires on {date}', { date: formatDate(expires_at) }),
    t('Created on {date} by {name}', { date: formatDate(made_at), name: made_by }),
  ]
    .filter(Boolean)
    .join(' · ');
}
