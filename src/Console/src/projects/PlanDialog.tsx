import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request } from '../api/client';
import { t } from '../i18n/messages';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import { projectName, sentences } from '../ui/format';
import { NumberInput } from '../ui/NumberInput';
import { toOptions } from '../ui/options';
import { formatAmount, hasOnlyObjects, MEANINGS, type Project } from './progress';

const ROUTE = '/api/v1/projects/{project_id}/plan';

const DONE_RULES: [value: string, label: string][] = [
  ['', t('Accepted, if the project has reviews')],
  ['accepted', t('Accepted')],
  ['submitted', t('Submitted')],
];

interface PlanDialogProps {
  project: Project;
  onChange: () => void;
  onClose: () => void;
}

/** Sets, changes or removes a project's plan. */
export function PlanDialog({ project, onChange, onClose }: PlanDialogProps): VNode {
  const { project_id, plan, known_tasks, work } = project;
  const [unit, setUnit] = useState(hasOnlyObjects(project) && !plan.total_tasks ? 'objects' : project.unit);
  const inObjects = unit === 'objects';
  const reported = inObjects ? work?.annotations_completed : known_tasks;

  // A plan in objects keeps the hidden rule for tasks, which decides whether there can be a review backlog.
  async function save({ total, due, done = plan.done_when ?? '' }: Record<string, string>): Promise<void> {
    const path = { project_id };
    const count = total ? Number(total) : undefined;
    const body = {
      ...(inObjects ? { total_objects: count } : { total_tasks: count }),
      due_date: due || null,
      done_when: done || null,
    };
    await (total || due || done ? request('put', ROUTE, { path, body }) : request('delete', ROUTE, { path }));
    onClose();
    onChange();
  }

  return (
    <Dialog title={t('Plan for {project}', { project: projectName(project) })} onClose={onClose}>
      <Form submitLabel={t('Save')} onSubmit={save} onCancel={onClose}>
        <Field label={t('Count progress in')} hint={inObjects && MEANINGS.objectsDone}>
          <select value={unit} onChange={event => setUnit(event.currentTarget.value)}>
            <option value="tasks">{t('unit::Tasks')}</option>
            <option value="objects">{t('unit::Objects')}</option>
          </select>
        </Field>
        <Field
          label={inObjects ? t('Total objects') : t('Total tasks')}
          hint={sentences(
            t('Include those that are done.'),
            reported !== undefined && t('The project has {amount} so far.', { amount: formatAmount(reported, unit) }),
          )}
        >
          <NumberInput
            name="total"
            isInteger
            required={inObjects && known_tasks > 0}
            min={1}
            max={1e9}
            value={plan.total_tasks ?? plan.total_objects}
          />
        </Field>
        <Field label={t('Deadline')}>
          <input name="due" type="date" min="2000-01-01" max="2999-12-31" defaultValue={plan.due_date ?? ''} />
        </Field>
        {!inObjects && (
          <Field label={t('A task is done when it is')} hint={t('Choose Submitted if you review only a sample.')}>
            <select name="done">{toOptions(DONE_RULES, plan.done_when ?? '')}</select>
          </Field>
        )}
      </Form>
    </Dialog>
  );
}
