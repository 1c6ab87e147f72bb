// The fields that select events by their name or type. A link from its chart fills them in.
import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { canSeeTeam, me } from '../../api/identity';
import { useQuery } from '../../api/useQuery';
import { FilterLinks } from '../../events/FilterLinks';
import { describeFilters, filterText, readFilters } from '../../events/filters';
import { ATTRIBUTES, valueName } from '../../events/groups';
import { keyOptions, type Option } from '../../events/Select';
import { findListed, listSubjects, readSubject, subjectId, subjectName } from '../../events/subjects';
import { COUNTS, readView, SERIES, STATISTICS, selectEvents } from '../../events/view';
import { t } from '../../i18n/messages';
import { param } from '../../shell/location';
import { selectedProject } from '../../shell/selection';
import { Field } from '../../ui/Form';
import { compareText } from '../../ui/format';
import { ErrorMessage } from '../../ui/Messages';
import { toOptions } from '../../ui/options';
import type { Algorithm, AnalysisInput } from '../engine';
import { initialDays, readWindow, WindowFields } from './window';

export function CustomEventFields({ algorithm }: { algorithm: Algorithm }): VNode {
  const linked = readView({});
  const [days, setDays] = useState(initialDays);
  const [chosenSubject, setSubject] = useState(readSubject);
  const [chosen, setChosen] = useState<Record<string, string | undefined>>({
    metric: linked.statistic,
    value: linked.field,
    distinct: linked.distinct,
    project_id: selectedProject(),
  });
  const scope = { days, project_id: me.project_id ?? undefined };
  const list = useQuery('/api/v1/stats/events', canSeeTeam() ? { query: scope } : null);
  // Without the fields, the form would fall back to a count while other days load.
  const loaded = useRef(list.data);
  loaded.current = list.data ?? loaded.current;
  const listed = loaded.current ? listSubjects(loaded.current) : [];
  const subject = chosenSubject ?? listed[0]?.subject;
  const fields = (subject && findListed(listed, subject)?.seen.fields) ?? [];
  const keys = [...fields.map(field => `data.${field.name}`).sort(compareText), ...ATTRIBUTES.keys()];
  const numbers = keys.filter(key => fields.some(field => field.kind === 'number' && `data.${field.name}` === key));
  // The usual list of projects lacks those that have only custom events.
  const { data } = useQuery(
    SERIES,
    subject && canSeeTeam() ? { query: { ...scope, ...subject, group_by: 'project_id' } } : null,
  );
  const projects = new Map([['', t('All projects')]]);
  if (chosen.project_id) projects.set(chosen.project_id, chosen.project_id);
  for (const row of data?.rows ?? [])
    if (data && row.group.project_id) projects.set(row.group.project_id, valueName(data, row, 'project_id'));

  const canMeasure = numbers.length > 0 || chosen.value;
  const statistics = Object.entries(canMeasure ? { ...STATISTICS, values: t("Each event's value") } : COUNTS).filter(
    ([key]) => key !== 'share' || linked.share.length > 0,
  );
  const metric = statistics.find(([key]) => key === chosen.metric)?.[0] ?? 'count';
  const subjects = new Map(
    [...listed.map(one => one.subject), ...(subject ? [subject] : [])].map(one => [subjectId(one), one]),
  );
  const noGroups: Option[] = algorithm.reads.includes('values') ? [['', t('None')]] : [];

  function chooseSubject(id: string): void {
    setSubject(subjects.get(id));
    // Another event has other fields.
    setChosen({ metric: chosen.metric, project_id: chosen.project_id });
  }

  function select(field: string, label: string, choices: Option[], hint?: string | false): VNode {
    const [value] = choices.find(([key]) => key === chosen[field]) ?? choices[0] ?? [];
    return (
      <Field label={label} hint={hint}>
        <select
          name={field}
          value={value}
          onChange={event => setChosen({ ...chosen, [field]: event.currentTarget.value })}
        >
          {toOptions(choices)}
        </select>
      </Field>
    );
  }

  return (
    <>
      <div class="analysis-fields">
        <Field label={t('Event')} hint={loaded.current && listed.length === 0 && t('No events in this period')}>
          <select value={subject && subjectId(subject)} required onChange={e => chooseSubject(e.currentTarget.value)}>
            {toOptions([...subjects].map(([id, one]) => [id, subjectName(one)]))}
          </select>
        </Field>
        {select(
          'metric',
          t('Statistic'),
          statistics,
          metric === 'share' && t('Share with {filter}', { filter: describeFilters(linked.share).join(', ') }),
        )}
        {!(metric in COUNTS) && select('value', t('Field'), keyOptions(numbers, chosen.value))}
        {metric === 'distinct_count' && select('distinct', t('Values of'), keyOptions(keys, chosen.distinct))}
        {algorithm.reads.includes('columns') &&
          select('group_by', t('Group by'), [...noGroups, ...keyOptions(keys, chosen.group_by)])}
        {select('project_id', t('Project'), [...projects])}
        <WindowFields isSeries={metric !== 'values'} onDays={setDays} />
      </div>
      <input type="hidden" name="name" value={subject?.name ?? ''} />
      <input type="hidden" name="type" value={subject?.type ?? ''} />
      <ErrorMessage error={list.error} onRetry={list.reload} />
      <LinkedFilters />
    </>
  );
}

function LinkedFilters(): VNode {
  const filters = readFilters(param('filter'));
  if (filters.length === 0)
    return <p class="muted small">{t('To filter the events, start from their chart on the Events page.')}</p>;
  return (
    <div class="row">
      <FilterLinks filters={filters} />
    </div>
  );
}

export function readCustomEvents(form: Record<string, string>, algorithm: Algorithm): AnalysisInput {
  const { metric, value, distinct } = form;
  const subject = { name: form.name || undefined, type: form.type || undefined };
  const { filters, share } = readView(subject);
  return {
    events: {
      ...selectEvents(subject, filters),
      project_id: form.project_id || undefined,
      metric,
      value,
      distinct,
      share: metric === 'share' ? share.map(filterText) : undefined,
      group_by: form.group_by || undefined,
      ...readWindow(form, algorithm),
    },
  };
}
