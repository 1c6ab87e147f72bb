import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { canManage } from '../api/identity';
import { useAsync } from '../api/useQuery';
import { english } from '../i18n/english';
import { rich, t } from '../i18n/messages';
import { listProjects } from '../shell/Filters';
import { currentUrl, navigate } from '../shell/location';
import { Checklist } from '../ui/Checklist';
import { Dialog } from '../ui/Dialog';
import { ActionButton, Field, Form } from '../ui/Form';
import { projectName, sentences } from '../ui/format';
import { Banner, Load } from '../ui/Messages';
import { type Group, groupId, type Question } from './results';

interface SettingsProps {
  group: Group;
  onChange: () => void;
}

interface LinkProps extends SettingsProps {
  id: string;
  /** The other projects that have labels. */
  others: Group[];
}

function change(project_id: string, body: Schema<'LabelSettings'>): Promise<unknown> {
  return request('patch', '/api/v1/projects/{project_id}/label-settings', { path: { project_id }, body });
}

export function ImportedGold({ group, onChange }: SettingsProps): VNode | null {
  const { imported_gold_labels: count, imported_gold_confirmed: isConfirmed } = group;
  if (count === 0 && !isConfirmed) return null;
  const action = canManage('team') && (
    <ActionButton onClick={() => change(groupId(group), { imported_gold_confirmed: !isConfirmed }).then(onChange)}>
      {isConfirmed ? t('Stop using as gold') : t('Confirm as gold')}
    </ActionButton>
  );
  return (
    <Banner tone={isConfirmed ? 'neutral' : 'warn'} action={action}>
      {isConfirmed
        ? t('Imported gold is confirmed, so accuracy is measured against it. This includes later imports.')
        : t(
            '{count, plural, one {# imported label is} other {# imported labels are}} marked as gold, but not ' +
              'used as gold yet. Label Studio sets this mark by default, so a lead must confirm that the answers ' +
              'are correct.',
            { count },
          )}
    </Banner>
  );
}

const SCALES: Record<string, { label: string; sentence: string }> = {
  nominal: {
    label: t('Classes without an order (nominal)'),
    sentence: t('These numbers are compared as classes without an order (nominal scale).'),
  },
  ordinal: {
    label: t('Ranked ratings, such as 1 to 5 stars (ordinal)'),
    sentence: t('These answers are compared as ranked ratings (ordinal scale).'),
  },
  interval: {
    label: t('Measurements, such as 0 to 100 (interval)'),
    sentence: t('These answers are compared by how far apart they are (interval scale).'),
  },
};

/** How a question's numbers are compared. Other answers have no order, so there is nothing to choose. */
export function Scale({ group, question, onChange }: SettingsProps & { question: Question }): VNode | null {
  const [isOpen, setOpen] = useState(false);
  const { scale, is_scale_detected: isDetected, has_numbers, scale_note } = question;
  if (!scale || !(has_numbers || scale_note)) return null;
  const close = (): void => setOpen(false);

  async function save(values: Record<string, string>): Promise<void> {
    await change(groupId(group), { scales: { [question.question]: values.scale ?? 'auto' } });
    onChange();
    close();
  }

  const action = canManage('team') && (
    <button type="button" onClick={() => setOpen(true)}>
      {t('Change scale')}
    </button>
  );
  return (
    <>
      <Banner tone={scale_note ? 'warn' : 'neutral'} action={action}>
        {has_numbers
          ? sentences(
              SCALES[scale]?.sentence,
              isDetected ? t('Pipeline detected this scale.') : t('A lead chose this scale.'),
              !!scale_note && t('If they are ratings, the verdict may be too low, and a lead should change the scale.'),
            )
          : english(scale_note ?? '')}
      </Banner>
      {isOpen && (
        <Dialog title={t('Change scale')} onClose={close}>
          <Form submitLabel={t('Save')} onSubmit={save} onCancel={close}>
            <Field
              label={t('Scale of “{question}”', { question: question.question })}
              hint={t('On an ordinal or interval scale, close ratings count as partial agreement.')}
            >
              <select name="scale">
                <option value="auto">{t('Detect from the answers')}</option>
                {Object.entries(SCALES).map(([value, { label }]) => (
                  <option key={value} value={value} selected={!isDetected && value === scale}>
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

export function LinkProjects(props: LinkProps): VNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        {props.group.projects.length > 1 ? t('Change links') : t('Link projects')}
      </button>
      {isOpen && <LinkDialog {...props} onClose={() => setOpen(false)} />}
    </>
  );
}

function LinkDialog({ id, group, others, onChange, onClose }: LinkProps & { onClose: () => void }): VNode {
  const [selected, setSelected] = useState(group.projects.map(p => p.project_id).filter(other => other !== id));
  const withWork = useAsync('projects', listProjects);
  const projects = [...[group, ...others].flatMap(g => g.projects), ...(withWork.data ?? [])];
  const names = new Map(projects.map(project => [project.project_id, projectName(project)]));
  const options = [...names].filter(([other]) => other !== id);

  async function save(): Promise<void> {
    await change(id, { linked_project_ids: selected });
    // After unlinking, this may no longer be the only project, and the page would show the list.
    navigate(currentUrl({ project: id }), { replace: true });
    onChange();
    onClose();
  }

  return (
    <Dialog title={t('Link projects')} onClose={onClose}>
      <p>
        {rich(
          'Select the projects that have the same tasks as <project></project>, such as a copy for each ' +
            "annotator. Their labels are then compared as one project. Hours and pay don't change. To unlink a " +
            'project, clear its box.',
          { project: () => <bdi>{names.get(id)}</bdi> },
        )}
      </p>
      <Load query={withWork}>
        {() =>
          options.length > 0 ? (
            <Form submitLabel={t('Save')} onSubmit={save} onCancel={onClose}>
              <Checklist label={t('Projects')} options={options} selected={selected} onChange={setSelected} />
            </Form>
          ) : (
            <p class="muted">{t('There is no other project yet. Import or sync the copies first.')}</p>
          )
        }
      </Load>
    </Dialog>
  );
}
