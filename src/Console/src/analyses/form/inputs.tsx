import type { FunctionComponent, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { t } from '../../i18n/messages';
import { Field } from '../../ui/Form';
import { formatList } from '../../ui/format';
import type { Algorithm, AnalysisInput } from '../engine';
import { CustomEventFields, readCustomEvents } from './custom';
import { lines, readColumns, readJson, readLabels } from './pasted';
import { EventFields, LabelFields, readEvents } from './stored';

/** One way to give an algorithm its data. */
interface InputChoice {
  id: string;
  label: string;
  /** It is offered for the algorithms that read one of these. */
  provides: string[];
  Fields: FunctionComponent<{ algorithm: Algorithm }>;
  read: (form: Record<string, string>, algorithm: Algorithm) => AnalysisInput;
}

const JSON_EXAMPLES: Record<string, unknown> = {
  values: [3, 1, 4],
  columns: { x: [1, 2, 3], y: [2, 4, 7] },
  texts: ['good', 'bad'],
  labels: [[1, 'ada', 'cat']],
};

export const INPUTS: InputChoice[] = [
  {
    id: 'events',
    label: t("Your team's work"),
    provides: ['values', 'columns'],
    Fields: EventFields,
    read: readEvents,
  },
  {
    id: 'custom',
    label: t('Any event'),
    provides: ['values', 'columns'],
    Fields: CustomEventFields,
    read: readCustomEvents,
  },
  {
    id: 'numbers',
    label: t('Pasted numbers'),
    provides: ['values', 'columns'],
    Fields: NumberField,
    read: readNumbers,
  },
  {
    id: 'project',
    label: t("A project's labels"),
    provides: ['labels'],
    Fields: LabelFields,
    read: ({ project_id, question }) => ({ labels: { project_id, question: question?.trim() || undefined } }),
  },
  {
    id: 'labels',
    label: t('Pasted labels'),
    provides: ['labels'],
    Fields: () => (
      <Field
        label={t('Labels')}
        hint={t('Paste three columns: task, person and label. For spans or boxes, choose JSON.')}
      >
        <textarea name="text" rows={6} required />
      </Field>
    ),
    read: ({ text = '' }) => ({ labels: readLabels(text) }),
  },
  {
    id: 'texts',
    label: t('Pasted texts'),
    provides: ['texts'],
    Fields: () => (
      <Field label={t('Texts')} hint={t('Paste one text per line.')}>
        <textarea name="text" rows={6} required />
      </Field>
    ),
    read: ({ text = '' }) => ({ texts: lines(text) }),
  },
  {
    id: 'json',
    label: 'JSON',
    provides: Object.keys(JSON_EXAMPLES),
    Fields: JsonField,
    read: ({ text = '' }) => readJson(text, t('Input')) as AnalysisInput,
  },
];

function NumberField(): VNode {
  const [text, setText] = useState('');
  return (
    <Field label={t('Numbers')} hint={describeNumbers(text)}>
      <textarea name="text" rows={6} required value={text} onInput={event => setText(event.currentTarget.value)} />
    </Field>
  );
}

/** Shows how the text is read, because commas and headers can be ambiguous. */
function describeNumbers(text: string): string {
  if (!text.trim()) return t('Paste a row or columns from a spreadsheet, with or without a header.');
  try {
    const columns = readColumns(text);
    const values = columns[0]?.[1] ?? [];
    const [count, first] = [values.length, `${values.find(value => value !== null)}`];
    return columns.length === 1
      ? t('{count, plural, one {# value} other {# values}}, starting with {first}.', { count, first })
      : t('{count, plural, one {# row} other {# rows}} in the columns {names}.', {
          count,
          names: formatList(columns.map(([name]) => name)),
        });
  } catch (error) {
    return (error as Error).message;
  }
}

function readNumbers({ text = '' }: Record<string, string>, algorithm: Algorithm): AnalysisInput {
  const columns = readColumns(text);
  const isSeries = columns.length === 1 && algorithm.reads.includes('values');
  return isSeries ? { values: columns[0]?.[1] } : { columns: Object.fromEntries(columns) };
}

function JsonField({ algorithm }: { algorithm: Algorithm }): VNode {
  const [kind = ''] = algorithm.reads;
  return (
    <Field label={t('Input')} hint={t('The field “input” of an API request.')}>
      <textarea name="text" rows={6} required placeholder={JSON.stringify({ [kind]: JSON_EXAMPLES[kind] })} />
    </Field>
  );
}
