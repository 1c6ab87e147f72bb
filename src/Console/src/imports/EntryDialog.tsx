import type { ComponentChildren, VNode } from 'preact';
import { useId, useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { canSeeTeam } from '../api/identity';
import { changeWork } from '../api/useLiveQuery';
import { useAsync, useQuery } from '../api/useQuery';
import { listProjects } from '../shell/Filters';
import { timeZone } from '../shell/selection';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import { localDate, personName, projectName } from '../ui/format';

type Entry = Schema<'NewEntry'>;

interface EntryDialogProps {
  title: string;
  initial: Partial<Entry>;
  onClose: () => void;
  children?: ComponentChildren;
}

export function saveEntry(body: Entry): Promise<unknown> {
  return changeWork(request('post', '/api/v1/imports/entries', { body }));
}

/** The form for work that is added or corrected by hand. */
export function EntryDialog({ title, initial, onClose, children }: EntryDialogProps): VNode {
  const users = useQuery('/api/v1/users', canSeeTeam() ? { query: { limit: 500 } } : null).data?.users;
  const projects = useAsync(canSeeTeam() ? 'projects' : null, listProjects).data;
  const { replaces, resolves } = initial;

  async function save({
    user_id = '',
    project_id = '',
    date = '',
    reason = '',
    hours,
    objects,
  }: Record<string, string>): Promise<void> {
    // A corrected row keeps its own time zone.
    const time_zone = replaces ? null : timeZone();
    await saveEntry({
      user_id,
      project_id,
      date,
      reason,
      hours: Number(hours),
      objects: Number(objects),
      time_zone,
      replaces,
      resolves,
    });
    onClose();
  }

  return (
    <Dialog title={title} onClose={onClose}>
      <Form submitLabel="Save" onSubmit={save} onCancel={onClose}>
        {children}
        <IdField
          label="Person"
          name="user_id"
          initial={initial.user_id}
          known={users?.map(u => [u.user_id, personName(u)])}
        />
        <IdField
          label="Project"
          name="project_id"
          initial={initial.project_id}
          known={projects?.map(p => [p.project_id, projectName(p)])}
        />
        <Field label="Day">
          <input name="date" type="date" required max={localDate(Date.now())} defaultValue={initial.date ?? ''} />
        </Field>
        <div class="entry-amounts">
          <Field label="Hours">
            <input name="hours" type="number" required min={0} step="any" defaultValue={`${initial.hours ?? ''}`} />
          </Field>
          <Field label="Objects">
            <input name="objects" type="number" min={0} defaultValue={`${initial.objects ?? ''}`} />
          </Field>
        </div>
        <ReasonField />
      </Form>
    </Dialog>
  );
}

export function ReasonField(): VNode {
  return (
    <Field label="Reason" hint="It is shown in the list of imports.">
      <input name="reason" required maxLength={500} />
    </Field>
  );
}

interface IdFieldProps {
  label: string;
  name: string;
  initial?: string | null;
  known?: [id: string, name: string][];
}

/** Takes an id or a name, and points out an unknown one, because a typo would create a person or a project. */
function IdField({ label, name, initial, known }: IdFieldProps): VNode {
  const listId = useId();
  const [text, setText] = useState(initial ?? '');
  const typed = text.trim();
  const named = known?.filter(([, shown]) => shown === typed);
  const match = known?.find(([id]) => id === typed) ?? (named?.length === 1 ? named[0] : undefined);
  const hint = match
    ? match[0] !== match[1] && `${match[1]} (${match[0]})`
    : known && typed && `Choose from the list, unless this is a new ${label.toLowerCase()}.`;
  return (
    <>
      <Field label={label} hint={hint}>
        <input required list={listId} autocomplete="off" value={text} onInput={e => setText(e.currentTarget.value)} />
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
