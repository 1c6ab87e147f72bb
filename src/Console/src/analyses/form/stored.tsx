// The fields that select stored events or labels.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { useQuery } from '../../api/useQuery';
import { apiText } from '../../i18n/apiText';
import { t } from '../../i18n/messages';
import { selectedProject, timeZone } from '../../shell/selection';
import { Field } from '../../ui/Form';
import type { Algorithm, AnalysisInput } from '../engine';
import { COMMON_METRICS, metricName, usePersonNames, useProjectNames } from '../names';
import { acceptsMissingValues } from './parameters';

/** The only stored input with several columns. */
const FEATURES = 'user_features';
const FEATURES_HINT = t('This needs events from the tracker. Imported work lacks some of the metrics, such as rework.');

const BUCKETS = { day: t('By day'), week: t('By week'), month: t('By month'), hour: t('By hour') };

export function EventFields({ algorithm }: { algorithm: Algorithm }): VNode {
  const definitions = useQuery('/api/v1/metrics/definitions', {}).data?.metrics ?? [];
  const people = usePersonNames(true);
  const [chosen, setChosen] = useState('');
  const metrics = [...new Set([...COMMON_METRICS.keys(), ...definitions.map(({ name }) => name)])].filter(name =>
    algorithm.reads.includes(name === FEATURES ? 'columns' : 'values'),
  );
  const metric = metrics.includes(chosen) ? chosen : metrics[0];
  const definition = definitions.find(({ name }) => name === metric);
  const hint = definition?.over_nothing === 0 ? t('Days without work count as 0.') : apiText(definition?.text ?? '');
  return (
    <div class="analysis-fields">
      <Field label={t('Metric')} hint={metric === FEATURES ? FEATURES_HINT : hint}>
        <select name="metric" value={metric} onChange={event => setChosen(event.currentTarget.value)}>
          {options(metrics.map(name => [name, metricName(name)]))}
        </select>
      </Field>
      <ProjectField isRequired={metric === FEATURES} />
      {metric !== FEATURES && (
        <Field label={t('Person')}>
          <select name="user_id">{options([['', t('Everyone')], ...people])}</select>
        </Field>
      )}
      <Field label={t('Days to look back')}>
        <input name="days" type="number" min={1} max={3650} defaultValue="60" required />
      </Field>
      {metric !== FEATURES && metric !== 'durations' && (
        <Field label={t('series::Interval')}>
          <select name="bucket">{options(Object.entries(BUCKETS))}</select>
        </Field>
      )}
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
      days: Number(form.days),
      bucket: form.bucket,
      tz: timeZone(),
      // A forecast has dates only if the gaps keep their positions.
      skip_empty: !acceptsMissingValues(algorithm),
    },
  };
}

export function LabelFields(): VNode {
  return (
    <div class="analysis-fields">
      <ProjectField isRequired />
      <Field label={t('Question')} hint={t('Leave it empty if the project has only one.')}>
        <input name="question" />
      </Field>
    </div>
  );
}

function ProjectField({ isRequired }: { isRequired: boolean }): VNode {
  const projects = [...useProjectNames()];
  const [chosen, setChosen] = useState(selectedProject);
  if (!isRequired) projects.push(['', t('All projects')]);
  const [value] = projects.find(([id]) => id === chosen) ?? projects[0] ?? [];
  return (
    <Field label={t('Project')}>
      <select name="project_id" required={isRequired} value={value} onChange={e => setChosen(e.currentTarget.value)}>
        {options(projects)}
      </select>
    </Field>
  );
}

function options(entries: [value: string, label: string][]): VNode[] {
  return entries.map(([value, label]) => (
    <option key={value} value={value}>
      {label}
    </option>
  ));
}
