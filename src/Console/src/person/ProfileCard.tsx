import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { ApiError } from '../api/ApiError';
import { request, type Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { rich, t } from '../i18n/messages';
import { EditDialog } from '../people/EditDialog';
import { changeProfile, nameAndId } from '../people/profiles';
import { lazy } from '../shell/lazy';
import { currentUrl, navigate } from '../shell/location';
import { Card } from '../ui/Card';
import { Confirm } from '../ui/Confirm';
import { ActionButton } from '../ui/Form';
import { Badge, Load } from '../ui/Messages';

const MergeDialog = lazy(async () => (await import('../people/MergeDialog')).MergeDialog);

/** A person's team and ids, for a lead who may change them. */
export function ProfileCard({ userId, onChange }: { userId: string; onChange: () => void }): VNode | null {
  const profile = useQuery('/api/v1/team/people/{user_id}', { path: { user_id: userId } });
  const [dialog, setDialog] = useState<VNode>();
  const close = (): void => setDialog(undefined);
  const keptId = profile.data?.user_id;
  const isMergedId = keptId !== userId && !!profile.data?.merged_ids.length;
  // The page must stay with the same person if this id's merge is undone.
  useEffect(() => {
    if (isMergedId) navigate(currentUrl({ user: keptId }), { replace: true });
  }, [isMergedId]);

  function reload(): void {
    profile.reload();
    onChange();
  }

  function confirmUndo(id: Schema<'MergedId'>): void {
    const undo = (): Promise<void> =>
      request('delete', '/api/v1/team/merges/{user_id}', { path: { user_id: id.user_id } }).then(reload);
    setDialog(
      <Confirm title={t('Undo the merge?')} label={t('Undo merge')} onConfirm={undo} onClose={close}>
        <p>
          {rich('<name></name> becomes a separate person again, with their own work, name, team and rates.', {
            name: () => <bdi class="strong">{nameAndId(id)}</bdi>,
          })}
        </p>
      </Confirm>,
    );
  }

  if (profile.error instanceof ApiError && profile.error.code === 'unknown_user') return null;
  return (
    <Load query={profile}>
      {person => (
        <Card
          title={t('Profile')}
          subtitle={
            <>
              {rich('Id <id></id>', { id: () => <bdi>{person.user_id}</bdi> })} ·{' '}
              <bdi>{person.team ?? t('No team')}</bdi> {person.archived && <Badge tone="warn">{t('Archived')}</Badge>}
            </>
          }
          actions={
            <>
              <button
                type="button"
                onClick={() => setDialog(<EditDialog person={person} onSaved={reload} onClose={close} />)}
              >
                {t('Edit')}
              </button>
              <button
                type="button"
                onClick={() => setDialog(<MergeDialog person={person} onMerged={reload} onClose={close} />)}
              >
                {t('Same person as…')}
              </button>
              <ActionButton onClick={() => changeProfile(person, { archived: !person.archived }).then(profile.reload)}>
                {person.archived ? t('Restore') : t('Archive')}
              </ActionButton>
            </>
          }
        >
          {person.merged_ids.map(id => (
            <div key={id.user_id} class="row spread">
              <span>
                {rich('Includes the work of <name></name>', { name: () => <bdi class="strong">{nameAndId(id)}</bdi> })}
              </span>
              <button
                type="button"
                aria-label={t('Undo merge of {id}', { id: id.user_id })}
                onClick={() => confirmUndo(id)}
              >
                {t('Undo merge')}
              </button>
            </div>
          ))}
          {dialog}
        </Card>
      )}
    </Load>
  );
}
