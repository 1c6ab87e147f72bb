import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import { personName } from '../ui/format';
import { changeProfile, type Profile } from './profiles';
import { useTeams } from './TeamFilter';

interface EditProps {
  person: Profile;
  onSaved: () => void;
  onClose: () => void;
}

export function EditDialog({ person, onSaved, onClose }: EditProps): VNode {
  const teams = useTeams();

  async function save({ name, team }: Record<string, string>): Promise<void> {
    // A name that isn't sent keeps following the tool that it came from.
    await changeProfile(person, { user_name: name === (person.user_name ?? '') ? null : name, team });
    onClose();
    onSaved();
  }

  return (
    <Dialog title={t('Edit {name}', { name: personName(person) })} onClose={onClose}>
      <Form submitLabel={t('Save')} onSubmit={save} onCancel={onClose}>
        <Field label={t('person::Name')} hint={t('Without a name, lists show the id.')}>
          <input
            name="name"
            maxLength={200}
            autocomplete="off"
            defaultValue={person.user_name ?? ''}
            placeholder={person.user_id}
          />
        </Field>
        <Field label={t('Team or vendor')} hint={t('You can filter People and Timesheet by it.')}>
          <input name="team" maxLength={128} list="teams" defaultValue={person.team ?? ''} />
        </Field>
        <datalist id="teams">
          {teams.map(team => (
            <option key={team} value={team} />
          ))}
        </datalist>
      </Form>
    </Dialog>
  );
}
