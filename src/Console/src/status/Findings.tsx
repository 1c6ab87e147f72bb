import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import type { Query } from '../api/useQuery';
import { Card } from '../ui/Card';
import { Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { serverName } from './Parts';

type Finding = Schema<'FindingResponse'>;

const sourceOf = (f: Finding): string => (f.processor ? `Processor ${f.processor}` : serverName(f.host));

const COLUMNS: Column<Finding>[] = [
  { label: 'Where', value: sourceOf, isDownloadOnly: true },
  {
    label: 'Problem',
    value: f => f.finding,
    cell: f => (
      <>
        <p class="muted small">{sourceOf(f)}</p>
        <p class="strong">{f.finding}</p>
      </>
    ),
    wraps: true,
  },
  { label: 'What to do', value: f => f.fix, wraps: true },
];

export function Findings({ query }: { query: Query<Schema<'FindingList'>> }): VNode {
  return (
    <Load query={query}>
      {({ findings, is_complete }) => {
        const found = findings.length ? 'these problems' : 'no problems';
        const subtitle = is_complete
          ? `The checks of pipeline doctor found ${found}.`
          : "Some checks couldn't run. Run pipeline doctor to check the processors directly.";
        return findings.length ? (
          <Table title="Findings" subtitle={subtitle} columns={COLUMNS} rows={findings} empty={null} />
        ) : (
          <Card title="Findings" subtitle={subtitle}>
            {null}
          </Card>
        );
      }}
    </Load>
  );
}
