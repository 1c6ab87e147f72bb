import type { VNode } from 'preact';
import { english } from '../../i18n/english';
import { t } from '../../i18n/messages';
import { Field } from '../../ui/Form';
import { NumberInput } from '../../ui/NumberInput';
import type { Algorithm, Parameter } from '../engine';
import { readJson, readList, readMatrix } from './pasted';

type Kind = 'choice' | 'integer' | 'number' | 'string' | 'list' | 'matrix' | 'json';

/** Days off and empty cells are missing values, so the form starts with the choices that accept them. */
const PRESETS: Record<string, string> = { nan: 'omit', missing: 'skip' };

const fieldName = (name: string): string => `parameters.${name}`;
const listOf = (algorithm: Algorithm): [string, Parameter][] => Object.entries(algorithm.parameters.properties ?? {});
const hasPreset = (name: string, parameter: Parameter): boolean => parameter.enum?.includes(PRESETS[name]) ?? false;

/** The default of `threshold` depends on the method, so the schema can't state it. */
const hasDefault = (name: string, parameter: Parameter): boolean =>
  parameter.default !== undefined || name === 'threshold';

export function acceptsMissingValues(algorithm: Algorithm): boolean {
  return listOf(algorithm).some(([name, parameter]) => hasPreset(name, parameter));
}

/** Parameters with a default are folded away. */
export function ParameterFields({ algorithm }: { algorithm: Algorithm }): VNode {
  const { required = [], additionalProperties } = algorithm.parameters;
  const [main, more] = [false, true].map(isFolded =>
    listOf(algorithm)
      .filter(([name, parameter]) => (hasDefault(name, parameter) && !required.includes(name)) === isFolded)
      .map(([name, parameter]) => (
        <Field key={name} label={name} hint={parameter.description && english(parameter.description)}>
          <Control name={name} parameter={parameter} isRequired={required.includes(name)} />
        </Field>
      )),
  ) as [VNode[], VNode[]];
  return (
    <>
      {main.length > 0 && <div class="analysis-fields">{main}</div>}
      {additionalProperties !== false && (
        <Field label={t('Parameters as JSON')}>
          <textarea name="parameters" rows={3} placeholder="{}" />
        </Field>
      )}
      {more.length > 0 && (
        <details>
          <summary>{t('More parameters')}</summary>
          <div class="analysis-fields">{more}</div>
        </details>
      )}
    </>
  );
}

/** Empty fields are left out, so the algorithm uses its defaults. */
export function readParameters(form: Record<string, string>, algorithm: Algorithm): Record<string, unknown> {
  const entries = listOf(algorithm).flatMap(([name, parameter]) => {
    const text = form[fieldName(name)];
    return text?.trim() ? [[name, readValue(text, kindOf(parameter), name)]] : [];
  });
  const others = readJson(form.parameters?.trim() || '{}', t('Parameters as JSON'));
  return { ...(others as object), ...Object.fromEntries(entries) };
}

function Control({ name, parameter, isRequired }: { name: string; parameter: Parameter; isRequired: boolean }): VNode {
  const kind = kindOf(parameter);
  const initial = hasPreset(name, parameter) ? PRESETS[name] : parameter.default;
  const common = { name: fieldName(name), required: isRequired, onInvalid: unfold };
  if (kind === 'choice') {
    // A select starts with its first option.
    const options = [...new Set([initial, ...(parameter.enum ?? [true, false])])];
    return (
      <select {...common}>
        {options.map(option => (
          <option key={option} value={JSON.stringify(option) ?? ''}>
            {option === true ? t('Yes') : option === false ? t('No') : `${option ?? ''}`}
          </option>
        ))}
      </select>
    );
  }
  if (kind === 'matrix' || kind === 'json') {
    const example = kind === 'matrix' ? '1 2\n3 4' : 'JSON';
    return <textarea {...common} rows={3} placeholder={JSON.stringify(initial) ?? example} />;
  }
  const placeholder = [initial].flat().join(', ');
  if (kind === 'string' || kind === 'list') return <input {...common} placeholder={placeholder} />;
  const limits = { min: parameter.minimum, max: parameter.maximum, isInteger: kind === 'integer' };
  return <NumberInput {...common} {...limits} placeholder={placeholder} />;
}

/** The browser can't point to an invalid field that is hidden. */
function unfold(event: Event): void {
  (event.target as Element).closest('details')?.setAttribute('open', '');
}

function kindOf(parameter: Parameter): Kind {
  const type = [parameter.type]
    .flat()
    .filter(name => name !== 'null')
    .join();
  if (parameter.enum || type === 'boolean') return 'choice';
  if (type === 'integer' || type === 'number' || type === 'string') return type;
  const items = type === 'array' && parameter.items && kindOf(parameter.items);
  if (items === 'integer' || items === 'number') return 'list';
  return items === 'list' ? 'matrix' : 'json';
}

function readValue(text: string, kind: Kind, name: string): unknown {
  if (kind === 'string') return text.trim();
  if (kind === 'integer' || kind === 'number') return Number(text);
  if (kind === 'choice' || kind === 'json' || text.trim().startsWith('[')) return readJson(text, name);
  return kind === 'list' ? readList(text) : readMatrix(text);
}
