import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request } from '../api/client';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import { formatCount, projectName } from '../ui/format';
import type { Project } from './progress';

const ROUTE = '/api/v1/projects/{project_id}/plan';

const DONE_RULES = [
  ['', 'Accepted, if the project has reviews'],
  ['accepted', 'Accepted'],
  ['submitted', 'Submitted'],
];

/** Opens the form that sets, changes or removes a project's plan. */
export function PlanButton({ project, onChange }: { project: Project; onChange: () => void }): VNode {
  // A refresh can put another project in this row, so the open form keeps the one that it was opened for.
  const [edited, setEdited] = useState<Project>();
  const close = (): void => setEdited(undefined);

  async function save({ project_id }: Project, { total, due, done }: Record<string, string>): Promise<void> {
    const path = { project_id };
    const body = { total_tasks: total ? Number(total) : null, due_date: due || null, done_when: done || null };
    await (total || due || done ? request('put', ROUTE, { path, body }) : request('delete', ROUTE, { path }));
    close();
    onChange();
  }

  return (
    <>
      <button type="button" onClick={() => setEdited(project)}>
        {Object.values(project.plan).some(Boolean) ? 'Edit plan' : 'Set plan'}
      </button>
      {edited && (
        <Dialog title={`Plan for ${projectName(edited)}`} onClose={close}>
          <Form submitLabel="Save" onSubmit={values => save(edited, values)} onCancel={close}>
            <Field
              label="Total tasks"
              hint={`Include those that are done. Your tool has reported ${formatCount(edited.known_tasks, 'task')} so far.`}
            >
              <input name="total" type="number" min={1} max={1e9} defaultValue={edited.plan.total_tasks ?? ''} />
            </Field>
            <Field label="Deadline">
              <input
                name="due"
                type="date"
                min="2000-01-01"
                max="2999-12-31"
                defaultValue={edited.plan.due_date ?? ''}
              />
            </Field>
            <Field label="A task is done when it is" hint="Choose Submitted if you review only a sample.">
              <select name="done">
                {DONE_RULES.map(([value, label]) => (
                  <option key={value} value={value} selected={value === (edited.plan.done_when ?? '')}>
                    {label}
                  </option>
                ))}
              </select>
            </Field>
          </Form>
        </Dialog>
      )}
    </>
  );
}
