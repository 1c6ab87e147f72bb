// The fields that select stored events or labels.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { canSeeTeam, me } from '../../api/identity';
import { useQuery } from '../../api/useQuery';
import { codeText } from '../../i18n/codeText';
import { t } from '../../i18n/messages';
import { selectedProject } from '../../shell/selection';
import { Field } from '../../ui/Form';
import { compareText, projectName } from '../../ui/format';
import { toOptions } from '../../ui/options';
import type { Algorithm, AnalysisInput } from '../engine';
import { COMMON_METRICS, metricName } from '../metrics';
import { usePersonNames, useProjectNames } from '../names';
import { readWindow, WindowFields } from './window';

/** The only stored input with several columns. */
const FEATURES = 'user_features';

const HINTS: Record<string, string> = {
  [FEATURES]: t('This needs events from the tracker. Imported work lacks some of the metrics, such as rework.'),
  annotations_per_hour: t('If your spreadsheets have no hours, choose Objects.'),
};

export function EventFields({ algorithm }: { algorithm: Algorithm }): VNode {
  const definitions = useQuery('/api/v1/metrics/definitions', {}).data?.metrics ?? [];
  const projects = useProjectNames();
  const people = usePersonNames(true);
  const [chosen, setChosen] = useState('');
  const metrics = [...new Set([...COMMON_METRICS.keys(), ...definitions.map(({ name }) => name)])].filter(name =>
    algorithm.reads.includes(name === FEATURES ? 'columns' : 'values'),
  );
  const named = metrics.map((name): [string, string] => [name, metricName(name)]);
  const others = named.filter(([name]) => !COMMON_METRICS.has(name)).sort((a, b) => compareText(a[1], b[1]));
  const metric = metrics.includes(chosen) ? chosen : metrics[0];
  const definition = definitions.find(({ name }) => name === metric);
  const hint =
    definition?.over_nothing === 0
      ? t('Days without work count as 0.')
      : definition && (codeText('metric', definition.name) ?? definition.text);
  return (
    <div class="analysis-fields">
      <Field label={t('Metric')} hint={HINTS[metric ?? ''] ?? hint}>
        <select name="metric" value={metric} onChange={event => setChosen(event.currentTarget.value)}>
          <optgroup label={t('Most used')}>{toOptions(named.filter(([name]) => COMMON_METRICS.has(name)))}</optgroup>
          {others[0] && <optgroup label={t('More metrics')}>{toOptions(others)}</optgroup>}
        </select>
      </Field>
      <ProjectField names={projects} isRequired={metric === FEATURES} />
      {metric !== FEATURES && (
        <Field label={t('Person')}>
          <select name="user_id">{toOptions([['', t('Everyone')], ...people])}</select>
        </Field>
      )}
      <WindowFields isSeries={metric !== FEATURES && metric !== 'durations'} />
    </div>
  );
}

export function readEvents(form: Record<string, string>, algorithm: Algorithm): AnalysisInput {
  if (!form.project_id && !form.user_id) throw new Error(t('Choose a project or a person.'));
  return {
    events: {
      metric: form.metric,
      project_id: form.project_id || undefined,
      user_id: form.user_id || undefined,
      ...readWindow(form, algorithm),
    },
  };
}

export function LabelFields(): VNode {
  // A project can have labels but no work, so the usual list of projects may lack it.
  const query = { project_id: me.project_id ?? undefined };
  const groups = useQuery('/api/v1/stats/agreement', canSeeTeam() ? { query } : null).data?.projects;
  const names = new Map(groups?.flatMap(group => group.projects).map(p => [p.project_id, projectName(p)]));
  return (
    <div class="analysis-fields">
      <ProjectField names={names} isRequired hint={groups?.length === 0 ? t('No labels yet') : undefined} />
      <Field label={t('Question')} hint={t('Leave it empty if the project has only one.')}>
        <input name="question" />
      </Field>
    </div>
  );
}

interface ProjectFieldProps {
  /** By id. */
  names: Map<string, string>;
  isRequired: boolean;
  hint?: string;
}

function ProjectField({ names, isRequired, hint }: ProjectFieldProps): VNode {
  const projects = [...names];
  const [chosen, setChosen] = useState(selectedProject);
  if (!isRequired) projects.push(['', t('All projects')]);
  const [value] = projects.find(([id]) => id === chosen) ?? projects[0] ?? [];
  return (
    <Field label={t('Project')} hint={hint}>
      <select name="project_id" required={isRequired} value={value} onChange={e => setChosen(e.currentTarget.value)}>
        {toOptions(projects)}
      </select>
    </Field>
  );
}
