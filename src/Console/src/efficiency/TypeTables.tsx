import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { formatPercent } from '../ui/format';
import { type Column, Table } from '../ui/Table';
import { isSupplied, measureColumns } from './measure';
import { describeOmitted, type Group, type Report } from './report';
import { ASSISTED, COMPARED, isComparable, OBJECTS, REWORK, TIME } from './workMeasures';

const TYPE: Column<Group> = {
  label: t('Annotation type'),
  value: group => group.name,
  cell: group => <bdi>{group.name}</bdi>,
};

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

export function TypeTables({ report, types }: { report: Report; types: Group[] }): VNode {
  const comparable = types.filter(isComparable);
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

function difference({ current: { assisted, manual } }: Group): number {
  return Number(assisted.p50_ms) / Number(manual.p50_ms) - 1;
}
