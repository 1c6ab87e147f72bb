import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { can } from '../api/identity';
import { t } from '../i18n/messages';
import { lazy } from '../shell/lazy';
import type { Project } from './progress';

const PlanDialog = lazy(async () => (await import('./PlanDialog')).PlanDialog);

export interface PlanEditor {
  /** False if the caller may not change plans. */
  button: (project: Project) => VNode | false;
  /** Render it outside a table: a dialog loses the focus and stops being modal when its row moves. */
  dialog?: VNode;
}

export function usePlanEditor(onChange: () => void): PlanEditor {
  const [edited, setEdited] = useState<Project>();
  // A slow save can end after the user has opened another project's plan.
  const close = (): void => setEdited(current => (current === edited ? undefined : current));
  return {
    button: project =>
      can('analyses') && (
        <button type="button" onClick={() => setEdited(project)}>
          {Object.values(project.plan).some(Boolean) ? t('Edit plan') : t('Set plan')}
        </button>
      ),
    dialog: edited && <PlanDialog project={edited} onChange={onChange} onClose={close} />,
  };
}
