import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request } from '../api/client';
import { canManage } from '../api/identity';
import { useAsync, useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { MergeEffect } from '../pay/MergeEffect';
import { Properties } from '../ui/Card';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import { personName } from '../ui/format';
import { Banner, ErrorMessage } from '../ui/Messages';
import { toOptions } from '../ui/options';
import { listProfiles, nameAndId, type Profile } from './profiles';

interface MergeProps {
  person: Profile;
  /** The other person, if it is already chosen. */
  suggested?: Profile;
  onMerged: () => void;
  onClose: () => void;
}

export function MergeDialog({ person, suggested, onMerged, onClose }: MergeProps): VNode {
  const [other, setOther] = useState(suggested);
  const [isSwapped, setIsSwapped] = useState(false);
  const [merged, kept] = isSwapped ? [other, person] : [person, other];

  async function merge(): Promise<void> {
    if (!merged || !kept) return;
    const input = { path: { user_id: merged.user_id }, body: { into: kept.user_id } };
    await request('put', '/api/v1/team/merges/{user_id}', input);
    onClose();
    onMerged();
  }

  return (
    <Dialog title={t('Merge {name}', { name: personName(person) })} isWide onClose={onClose}>
      <Form submitLabel={t('Merge')} onSubmit={merge} onCancel={onClose}>
        {!suggested && <OtherPerson person={person} selected={other} onSelect={setOther} />}
        {merged && kept && <Preview merged={merged} kept={kept} onSwap={() => setIsSwapped(!isSwapped)} />}
      </Form>
    </Dialog>
  );
}

interface OtherPersonProps {
  person: Profile;
  selected?: Profile;
  onSelect: (other?: Profile) => void;
}

function OtherPerson({ person, selected, onSelect }: OtherPersonProps): VNode {
  const everyone = useAsync('profiles', listProfiles);
  const others = everyone.data?.filter(p => p.user_id !== person.user_id) ?? [];
  const similarIds = useQuery('/api/v1/team/suggestions', {})
    .data?.suggestions.map(pair => [pair.person.user_id, pair.into.user_id])
    .filter(ids => ids.includes(person.user_id))
    .flat();
  const group = (label: string, people: Profile[]): VNode | false =>
    people.length > 0 && <optgroup label={label}>{toOptions(people.map(p => [p.user_id, nameAndId(p)]))}</optgroup>;
  return (
    <>
      <Field label={t('Same person as')}>
        <select
          required
          value={selected?.user_id ?? ''}
          onChange={e => onSelect(others.find(p => p.user_id === e.currentTarget.value))}
        >
          <option value="">{t('Choose a person')}</option>
          {group(
            t('Similar names'),
            others.filter(p => similarIds?.includes(p.user_id)),
          )}
          {group(t('Everyone'), others)}
        </select>
      </Field>
      <ErrorMessage error={everyone.error} onRetry={everyone.reload} />
    </>
  );
}

/** What the merge will do. */
function Preview({ merged, kept, onSwap }: { merged: Profile; kept: Profile; onSwap: () => void }): VNode {
  const describe = (p: Profile): string => nameAndId(p) + (p.team ? ` · ${p.team}` : '');
  return (
    <>
      <Properties
        entries={[
          [t('Keep the name, team and rates of'), describe(kept)],
          [t('Add the work of'), describe(merged)],
        ]}
      />
      <div>
        <button type="button" onClick={onSwap}>
          {t('Keep the other one')}
        </button>
      </div>
      {canManage('pay') && <MergeEffect userId={merged.user_id} intoId={kept.user_id} />}
      {kept.archived && <Banner tone="warn">{t('The kept person is archived, and will stay archived.')}</Banner>}
      <p class="muted">
        {t(
          'Overlapping time counts once. A person who signs in with either account sees the work and pay of both. ' +
            "Deleting the data of one deletes the data of both. You can undo the merge on the person's page.",
        )}
      </p>
    </>
  );
}
