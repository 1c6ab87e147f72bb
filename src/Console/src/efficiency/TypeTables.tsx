import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { formatPercent } from '../ui/format';
import { type Column, Table } from '../ui/Table';
import { duration, isSupplied, type Measure, measureColumns } from './measure';
import { describeOmitted, type Group, type Report } from './report';
import { ASSISTED, OBJECTS, REWORK, TIME } from './workMeasures';

/** The median of fewer objects says little. */
const COMPARED_OBJECTS_MIN = 10;

const TYPE: Column<Group> = {
  label: t('Annotation type'),
  value: group => group.name,
  cell: group => <bdi>{group.name}</bdi>,
};

const COMPARED = [
  compared(
    'assisted',
    t('With a model'),
    t("From the 15-minute periods in which most of a person's objects of this type came from a model."),
  ),
  compared(
    'manual',
    t('By hand'),
    t("From the 15-minute periods in which none of a person's objects of this type came from a model."),
  ),
];

const DIFFERENCE: Column<Group> = {
  label: t('Difference'),
  isNumber: true,
  isAnswer: true,
  value: group => difference(group) * 100,
  cell: group => {
    const change = difference(group);
    if (Math.abs(change) < 0.05) return t('About the same');
    const percent = formatPercent(Math.abs(change));
    return change < 0 ? t('{percent} less time', { percent }) : t('{percent} more time', { percent });
  },
};

/** Annotation types take different times, so assisted and manual work are compared only within one type. */
export function TypeTables({ report, types }: { report: Report; types: Group[] }): VNode {
  const comparable = types.filter(group => COMPARED.every(measure => isSupplied(measure, group)));
  const answer = isSupplied(TIME, report) ? TIME : OBJECTS;
  return (
    <>
      {types.length > 1 && (
        <Table
          title={t('By annotation type')}
          subtitle={describeOmitted(report)}
          columns={[TYPE, ...measureColumns([OBJECTS, TIME, REWORK, ASSISTED], types, answer)]}
          rows={types}
          pageSize={8}
          empty={null}
        />
      )}
      {comparable.length > 0 && (
        <Table
          title={t('Model-assisted work')}
          subtitle={t('Median time per object. The people and the difficulty of the work may also differ.')}
          columns={[TYPE, ...measureColumns(COMPARED, comparable), DIFFERENCE]}
          rows={comparable}
          pageSize={8}
          empty={null}
        />
      )}
    </>
  );
}

function compared(kind: 'assisted' | 'manual', label: string, definition: string): Measure {
  return {
    label,
    definition,
    ...duration(values => (values[kind].count >= COMPARED_OBJECTS_MIN ? values[kind].p50_ms : null)),
    note: values => t('{count, plural, one {# object} other {# objects}}', { count: values[kind].count }),
  };
}

function difference({ current: { assisted, manual } }: Group): number {
  return Number(assisted.p50_ms) / Number(manual.p50_ms) - 1;
}
