import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { changeWork } from '../api/useLiveQuery';
import { t } from '../i18n/messages';
import { ClosedMonthNote } from '../pay/ClosedMonthNote';
import { PersonAndProjectFields, PersonField, ProjectField } from '../shell/IdFields';
import { timeZone } from '../shell/selection';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import { localDate } from '../ui/format';
import { NumberInput } from '../ui/NumberInput';
import './imports.css';

type Entry = Schema<'NewEntry'>;

interface EntryDialogProps {
  title: string;
  initial: Partial<Entry>;
  /** Whether the work of `initial` is that of several people, who each get an entry. */
  isShared?: boolean;
  onClose: () => void;
  children?: ComponentChildren;
}

const BETWEEN_NAMES = /\s*[&+/,;、，]\s*|\s+and\s+/;

/** With an id, a request can be repeated after a lost response. Only HTTPS pages have `crypto.randomUUID`. */
export function newEntryId(): string {
  const hex = Array.from(crypto.getRandomValues(new Uint8Array(16)), byte => byte.toString(16).padStart(2, '0'));
  return hex.join('').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

export function saveEntry(body: Entry): Promise<unknown> {
  return changeWork(request('post', '/api/v1/imports/entries', { body }));
}

/** The form for work that is added or corrected by hand. */
export function EntryDialog({ title, initial, isShared, onClose, children }: EntryDialogProps): VNode {
  const { replaces, resolves } = initial;
  const [day, setDay] = useState(initial.date);
  const [id] = useState(newEntryId);
  const [names, setNames] = useState(initial.user_id?.split(BETWEEN_NAMES) ?? []);

  async function save(values: Record<string, string>): Promise<void> {
    const { project_id = '', date = '', reason = '' } = values;
    const workOf = (suffix: number | ''): { user_id: string; hours: number; objects: number } => ({
      user_id: values[`user_id${suffix}`] ?? '',
      hours: Number(values[`hours${suffix}`]),
      objects: Number(values[`objects${suffix}`]),
    });
    const work = isShared ? { user_id: null, hours: null, people: names.map((_, index) => workOf(index)) } : workOf('');
    // A corrected row keeps its own time zone.
    const time_zone = replaces ? null : timeZone();
    await saveEntry({ id, project_id, date, reason, time_zone, replaces, resolves, ...work });
    onClose();
  }

  return (
    <Dialog title={title} onClose={onClose}>
      <Form submitLabel={t('Save')} onSubmit={save} onCancel={onClose}>
        {children}
        {isShared ? <ProjectField initial={initial.project_id} /> : <PersonAndProjectFields initial={initial} />}
        <Field label={t('Day')}>
          <input
            name="date"
            type="date"
            required
            max={localDate(Date.now())}
            defaultValue={initial.date ?? ''}
            onInput={event => setDay(event.currentTarget.value)}
          />
        </Field>
        <ClosedMonthNote dates={[day, replaces && initial.date]} />
        {isShared ? (
          <>
            {names.map((name, index) => (
              <div key={index} class="import-fields person">
                <PersonField name={`user_id${index}`} initial={name} />
                <Amounts suffix={index} />
              </div>
            ))}
            <div class="row">
              <button type="button" onClick={() => setNames([...names, ''])}>
                {t('Add a person')}
              </button>
              <button type="button" disabled={names.length < 2} onClick={() => setNames(names.slice(0, -1))}>
                {t('Remove the last person')}
              </button>
            </div>
          </>
        ) : (
          <div class="import-fields">
            <Amounts suffix="" initial={initial} />
          </div>
        )}
        <ReasonField />
      </Form>
    </Dialog>
  );
}

function Amounts({ suffix, initial }: { suffix: number | ''; initial?: Partial<Entry> }): VNode {
  return (
    <>
      <Field label={t('Hours')}>
        <NumberInput name={`hours${suffix}`} required min={0} value={initial?.hours} />
      </Field>
      <Field label={t('Objects')}>
        <NumberInput name={`objects${suffix}`} isInteger min={0} value={initial?.objects} />
      </Field>
    </>
  );
}

export function ReasonField(): VNode {
  return (
    <Field label={t('Reason')} hint={t('It is shown in the list of imports.')}>
      <input name="reason" required maxLength={500} />
    </Field>
  );
}
