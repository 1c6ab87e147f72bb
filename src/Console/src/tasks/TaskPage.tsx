import type { VNode } from 'preact';
import { ApiError, type Schema } from '../api/client';
import { canSeeTeam, me } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { PersonLink } from '../shell/links';
import { pageUrl, param } from '../shell/location';
import { Page } from '../shell/Page';
import {
  formatCode,
  formatDate,
  formatDateTime,
  formatDuration,
  formatLatest,
  formatNumber,
  localDate,
  projectName,
} from '../ui/format';
import { Banner, Empty, Load } from '../ui/Messages';
import { Stat, Stats } from '../ui/Stat';
import { type Column, Table } from '../ui/Table';
import { ANNOTATING, REVIEWING, StateBadge, stateTone, timeColumns } from './taskParts';

type Person = [id: string | null, name: string | null];
type Submission = Schema<'TaskSubmission'>;
type Change = Schema<'TaskChange'>;
type PersonTime = Schema<'TaskPersonTime'>;

export function TaskPage(): VNode {
  const [project_id, task_id] = [param('in'), param('task')];
  const input = project_id && task_id ? { path: { project_id, task_id } } : null;
  const details = useQuery('/api/v1/projects/{project_id}/tasks/{task_id}', input);
  const isMissing = !input || (details.error instanceof ApiError && [403, 404].includes(details.error.status));
  const project = details.data && projectName(details.data);
  const parent = canSeeTeam()
    ? { label: project ?? 'Projects', href: pageUrl('projects', { project: project_id }) }
    : { label: 'My work', href: pageUrl('my-work') };
  return (
    <Page title={`Task ${task_id ?? ''}`} parent={parent} subtitle={!canSeeTeam() && project}>
      {isMissing ? (
        <Empty title="Task not found">{details.error?.message} Go back and choose a task from the list.</Empty>
      ) : (
        <Load query={details}>{data => <Task {...data} />}</Load>
      )}
    </Page>
  );
}

function Task({ task, submissions, history, people }: Schema<'AnnotationTaskDetails'>): VNode {
  const own = me.user_id ? ' Only your own part is shown.' : '';
  const comment = submissions.findLast(s => s.verdict === task.state && s.judged_at === task.since)?.comment;
  const state = { to_do: 'To do, added', in_work: 'In work, started' }[task.state] ?? formatCode(task.state);
  return (
    <>
      <Banner
        tone={stateTone(task.state)}
        title={
          <>
            {state} {formatLatest(task.since, task.since_time_unknown)}
            {task.user_id && (
              <>
                {' by '}
                <PersonLink id={task.user_id} name={task.user_name} />
              </>
            )}
          </>
        }
      >
        {comment && (
          <p>
            “<bdi>{comment}</bdi>”
          </p>
        )}
        {task.assignee && (
          <p>
            Assigned to <PersonLink id={task.assignee} name={task.assignee_name} />
          </p>
        )}
      </Banner>
      <Stats>
        <Stat label="Annotating time" definition={ANNOTATING + own} value={formatDuration(task.annotating_s)} />
        <Stat label="Reviewing time" definition={REVIEWING + own} value={formatDuration(task.reviewing_s)} />
        <Stat
          label="Submissions"
          definition={`How often the task was submitted.${own}`}
          value={formatNumber(submissions.length)}
        />
      </Stats>
      <Table
        title="Submissions"
        rows={submissions}
        columns={[
          timeColumn<Submission>(
            'Submitted',
            s => s.at,
            s => s.time_unknown,
          ),
          ...personColumns<Submission>('Annotator', s => [s.user_id, s.user_name]),
          { label: 'Verdict', value: s => s.verdict, cell: s => <StateBadge state={s.verdict ?? 'not_reviewed'} /> },
          ...personColumns<Submission>('Reviewer', s => s.verdict && [s.judged_by, s.judged_by_name]),
          timeColumn<Submission>(
            'Reviewed',
            s => s.judged_at,
            s => s.judged_time_unknown,
          ),
          { label: 'Comment', value: s => s.comment, wraps: true, isDownloadOnly: !submissions.some(s => s.comment) },
        ]}
        empty={
          <Empty title="No submissions">They appear here when the task is submitted in the annotation tool.</Empty>
        }
      />
      <div class="columns">
        <Table
          title="History"
          rows={history}
          columns={[
            timeColumn<Change>(
              'Time',
              change => change.at,
              change => change.time_unknown,
            ),
            { label: 'State', value: change => change.state, cell: change => <StateBadge state={change.state} /> },
            ...personColumns<Change>('By', change => [change.user_id, change.user_name]),
          ]}
          empty={null}
        />
        <Table
          title="Time by person"
          rows={people}
          columns={[
            ...personColumns<PersonTime>('Person', p => [p.user_id, p.user_name]),
            ...timeColumns<PersonTime>(),
          ]}
          empty={<Empty title="No time yet">Time appears about half a minute after the work. Reload the page.</Empty>}
        />
      </div>
    </>
  );
}

function timeColumn<Row>(
  label: string,
  timeOf: (row: Row) => string | null,
  isDateOnly: (row: Row) => boolean,
): Column<Row> {
  return {
    label,
    value: row => (isDateOnly(row) ? localDate(timeOf(row) ?? '') : timeOf(row)),
    cell: row => (isDateOnly(row) ? formatDate : formatDateTime)(timeOf(row)),
  };
}

/** The API leaves out the id of an erased user and, for a key that is bound to a user, everyone else's. */
function personColumns<Row>(label: string, personOf: (row: Row) => Person | '' | null): Column<Row>[] {
  function cell(row: Row): VNode | string {
    const [id, name] = personOf(row) || [];
    return id === null ? me.user_id ? 'Someone else' : 'Erased user' : <PersonLink id={id} name={name} />;
  }
  return [
    { label, value: row => personOf(row)?.[1] ?? personOf(row)?.[0], cell },
    { label: `${label} id`, value: row => personOf(row)?.[0], isDownloadOnly: true },
  ];
}
