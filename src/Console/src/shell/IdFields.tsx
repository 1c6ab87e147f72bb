import type { VNode } from 'preact';
import { useId, useState } from 'preact/hooks';
import { canSeeTeam } from '../api/identity';
import { useAsync, useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { Field } from '../ui/Form';
import { personName, projectName } from '../ui/format';
import { listProjects } from './Filters';

interface FieldsProps {
  initial: { user_id?: string | null; project_id?: string | null };
  isOptional?: boolean;
}

/** The form fields user_id and project_id. */
export function PersonAndProjectFields({ initial, isOptional }: FieldsProps): VNode {
  const users = useQuery('/api/v1/users', canSeeTeam() ? { query: { limit: 500 } } : null).data?.users;
  const projects = useAsync(canSeeTeam() ? 'projects' : null, listProjects).data;
  return (
    <>
      <IdField
        label={t('Person')}
        name="user_id"
        initial={initial.user_id}
        placeholder={isOptional ? t('Everyone') : undefined}
        known={users?.map(u => [u.user_id, personName(u)])}
        unknownHint={t('Choose from the list, unless this is a new person.')}
      />
      <IdField
        label={t('Project')}
        name="project_id"
        initial={initial.project_id}
        placeholder={isOptional ? t('All projects') : undefined}
        known={projects?.map(p => [p.project_id, projectName(p)])}
        unknownHint={t('Choose from the list, unless this is a new project.')}
      />
    </>
  );
}

interface IdFieldProps {
  label: string;
  name: string;
  initial?: string | null;
  /** What an empty field means. Without it, the field is required. */
  placeholder?: string;
  known?: [id: string, name: string][];
  unknownHint: string;
}

/** Takes an id or a name, and points out an unknown one, because a typo would create a person or a project. */
function IdField({ label, name, initial, placeholder, known, unknownHint }: IdFieldProps): VNode {
  const listId = useId();
  const [text, setText] = useState(initial ?? '');
  const typed = text.trim();
  const named = known?.filter(([, shown]) => shown === typed);
  const match = known?.find(([id]) => id === typed) ?? (named?.length === 1 ? named[0] : undefined);
  const hint = match ? match[0] !== match[1] && `${match[1]} (${match[0]})` : known && typed && unknownHint;
  return (
    <>
      <Field label={label} hint={hint}>
        <input
          required={!placeholder}
          placeholder={placeholder}
          list={listId}
          autocomplete="off"
          value={text}
          onInput={e => setText(e.currentTarget.value)}
        />
      </Field>
      <input type="hidden" name={name} value={match?.[0] ?? typed} />
      <datalist id={listId}>
        {known?.map(([id, shown]) => (
          <option key={id} value={id}>
            {shown}
          </option>
        ))}
      </datalist>
    </>
  );
}
