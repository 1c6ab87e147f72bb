import type { VNode } from 'preact';
import { useId, useState } from 'preact/hooks';
import { canSeeTeam } from '../api/identity';
import { useAsync, useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { Field } from '../ui/Form';
import { personName, projectName } from '../ui/format';
import { toOptions } from '../ui/options';
import { listProjects } from './Filters';

interface FieldsProps {
  initial: { user_id?: string | null; project_id?: string | null };
  isOptional?: boolean;
}

/** The form fields user_id and project_id. */
export function PersonAndProjectFields({ initial, isOptional }: FieldsProps): VNode {
  return (
    <>
      <PersonField name="user_id" initial={initial.user_id} placeholder={isOptional ? t('Everyone') : undefined} />
      <ProjectField initial={initial.project_id} placeholder={isOptional ? t('All projects') : undefined} />
    </>
  );
}

export function PersonField(props: Pick<IdFieldProps, 'name' | 'initial' | 'placeholder'>): VNode {
  const users = useQuery('/api/v1/users', canSeeTeam() ? { query: { limit: 500 } } : null).data?.users;
  return (
    <IdField
      {...props}
      label={t('Person')}
      known={users?.map(u => [u.user_id, personName(u)])}
      unknownHint={t('Choose from the list, unless this is a new person.')}
    />
  );
}

export function ProjectField(props: Pick<IdFieldProps, 'initial' | 'placeholder'>): VNode {
  const projects = useAsync(canSeeTeam() ? 'projects' : null, listProjects).data;
  return (
    <IdField
      {...props}
      label={t('Project')}
      name="project_id"
      known={projects?.map(p => [p.project_id, projectName(p)])}
      unknownHint={t('Choose from the list, unless this is a new project.')}
    />
  );
}

type Known = [id: string, name: string];

interface IdFieldProps {
  label: string;
  name: string;
  initial?: string | null;
  /** What an empty field means. Without it, the field is required. */
  placeholder?: string;
  known?: Known[];
  unknownHint: string;
}

/**
 * Takes an id or a name in any case, and asks which one is meant if several match. It points out an unknown one,
 * because a typo would create a person or a project.
 */
function IdField({ label, name, initial, placeholder, known, unknownHint }: IdFieldProps): VNode {
  const listId = useId();
  const [text, setText] = useState(initial ?? '');
  const typed = text.trim();
  // A stored id must not turn into a similar one.
  const matches = findMatches(known ?? [], typed, typed === initial);
  const match = matches.length === 1 ? matches[0] : undefined;
  const hint = match
    ? (match[0] !== match[1] || match[0] !== typed) && describe(match)
    : known && typed && matches.length === 0 && unknownHint;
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
      {matches.length > 1 ? (
        <Field key={typed} label={t('Which one do you mean?')}>
          <select name={name} required>
            <option value="" />
            {toOptions(matches.map(one => [one[0], describe(one)]))}
          </select>
        </Field>
      ) : (
        <input type="hidden" name={name} value={match?.[0] ?? typed} />
      )}
      <datalist id={listId}>{toOptions(known ?? [])}</datalist>
    </>
  );
}

function findMatches(known: Known[], typed: string, needsExactCase: boolean): Known[] {
  const fold = (text: string): string => (needsExactCase ? text : text.normalize('NFKC').toLowerCase());
  const byId = known.filter(([id]) => id === typed);
  return byId.length > 0 ? byId : known.filter(texts => texts.some(text => fold(text) === fold(typed)));
}

function describe([id, name]: Known): string {
  return id === name ? id : `${name} (${id})`;
}
