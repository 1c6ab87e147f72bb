import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { canSeeTeam } from '../../api/identity';
import { useAsync } from '../../api/useQuery';
import { readSubject } from '../../events/subjects';
import { t } from '../../i18n/messages';
import { listProjects } from '../../shell/Filters';
import { Card } from '../../ui/Card';
import { Field, Form } from '../../ui/Form';
import { toOptions } from '../../ui/options';
import { algorithmName, describeAlgorithm, groupByPurpose } from '../algorithms';
import type { Algorithm, AnalysisRequest } from '../engine';
import { INPUTS } from './inputs';
import { ParameterFields, readParameters } from './parameters';
import '../analyses.css';

interface AnalysisFormProps {
  algorithms: Algorithm[];
  onSubmit: (analysis: AnalysisRequest) => unknown;
}

/** A form that is generated from the chosen algorithm's description. */
export function AnalysisForm({ algorithms, onSubmit }: AnalysisFormProps): VNode {
  const [name, setName] = useState('anomalies');
  const [inputId, setInputId] = useState('');
  const algorithm = (algorithms.find(one => one.name === name) ?? algorithms[0]) as Algorithm;
  const inputs = INPUTS.filter(({ provides }) => provides.some(kind => algorithm.reads.includes(kind)));
  const hasNoWork = useAsync(canSeeTeam() ? 'projects' : null, listProjects).data?.length === 0;
  const preferred = inputId || (readSubject() || hasNoWork ? 'custom' : '');
  const input = inputs.find(({ id }) => id === preferred) ?? inputs[0];

  const submit = (form: Record<string, string>): unknown =>
    onSubmit({
      algorithm: algorithm.name,
      input: input?.read(form, algorithm),
      parameters: readParameters(form, algorithm),
    });

  return (
    <Card title={t('New analysis')}>
      <Form submitLabel={t('Run analysis')} onSubmit={submit}>
        <div class="analysis-fields">
          <Field label={t('Algorithm')}>
            <select value={algorithm.name} onChange={event => setName(event.currentTarget.value)}>
              {groupByPurpose(algorithms.map(one => one.name)).map(([purpose, names]) => (
                <optgroup key={purpose} label={purpose}>
                  {toOptions(names.map(one => [one, algorithmName(one)]))}
                </optgroup>
              ))}
            </select>
          </Field>
          {input && (
            <Field label={t('Data')}>
              <select value={input.id} onChange={event => setInputId(event.currentTarget.value)}>
                {toOptions(inputs.map(({ id, label }) => [id, label]))}
              </select>
            </Field>
          )}
        </div>
        <p class="muted">{describeAlgorithm(algorithm)}</p>
        {input && <input.Fields algorithm={algorithm} />}
        <ParameterFields key={algorithm.name} algorithm={algorithm} />
      </Form>
    </Card>
  );
}
