import type { VNode } from 'preact';
import { pageUrl } from '../shell/location';
import { formatNumber, formatPercent } from '../ui/format';
import { Badge, type Tone } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { type Group, groupId, groupName, MEANINGS, type Question, urgency, VERDICTS } from './results';

interface Row {
  group: Group;
  question?: Question;
}

function verdict({ group, question }: Row): { label: string; tone?: Tone } {
  if (group.error) return { label: 'Analysis failed', tone: 'bad' };
  return VERDICTS[question?.verdict ?? ''] ?? { label: group.computed_at ? 'Nothing to compare' : 'Analyzing…' };
}

const COLUMNS: Column<Row>[] = [
  {
    label: 'Project',
    value: row => groupName(row.group),
    cell: ({ group, question: q }) => (
      <>
        <a href={pageUrl('quality', { project: groupId(group), question: q?.question })}>
          <bdi>{groupName(group)}</bdi>
        </a>{' '}
        {q && <bdi class="muted">· {q.question}</bdi>}
      </>
    ),
  },
  { label: 'Question', isDownloadOnly: true, value: row => row.question?.question },
  {
    label: 'Verdict',
    wraps: true,
    value: row => verdict(row).label,
    cell: row => {
      const people = row.question?.people.length ?? 0;
      return (
        <span class="row">
          <Badge tone={verdict(row).tone}>{verdict(row).label}</Badge>
          {people > 0 && <Badge tone="accent">{`${formatNumber(people)} may need help`}</Badge>}
        </span>
      );
    },
  },
  {
    label: 'Agreement',
    definition: MEANINGS.agreement,
    isNumber: true,
    value: row => row.question?.agreement,
    cell: row => formatPercent(row.question?.agreement),
  },
  {
    label: 'Alpha',
    definition: MEANINGS.alpha,
    isNumber: true,
    value: row => row.question?.alpha,
    cell: row => formatNumber(row.question?.alpha, 2),
  },
  {
    label: 'Tasks compared',
    definition: MEANINGS.compared,
    isNumber: true,
    value: row => row.question?.tasks_compared,
  },
];

export function Overview({ groups }: { groups: Group[] }): VNode {
  const rows = groups
    .flatMap((group): Row[] =>
      group.questions.length > 0 ? group.questions.map(question => ({ group, question })) : [{ group }],
    )
    .sort((a, b) => urgency(a.question) - urgency(b.question));
  return (
    <div class="quality-table">
      <Table
        title="Projects with labels"
        subtitle="One row for each question, the least reliable first."
        columns={COLUMNS}
        rows={rows}
        empty={null}
      />
    </div>
  );
}
