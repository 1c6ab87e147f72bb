import type { ComponentChildren, VNode } from 'preact';
import { ApiError } from '../api/ApiError';
import type { Schema } from '../api/client';
import { canSeeTeam, me } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { rich, t } from '../i18n/messages';
import { PersonLink } from '../shell/links';
import { pageUrl, param } from '../shell/location';
import { Page } from '../shell/Page';
import {
  formatDate,
  formatDateTime,
  formatDuration,
  formatLatest,
  formatNumber,
  localDate,
  projectName,
  sentences,
} from '../ui/format';
import { Banner, Empty, ErrorText, Load } from '../ui/Messages';
import { Stat, Stats } from '../ui/Stat';
import { type Column, Table } from '../ui/Table';
import { ANNOTATING, REVIEWING, StateBadge, stateLabel, stateTone, timeColumns } from './taskParts';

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
    ? { label: project ?? t('Projects'), href: pageUrl('projects', { project: project_id }) }
    : { label: t('My work'), href: pageUrl('my-work') };
  return (
    <Page title={t('Task {id}', { id: task_id ?? '' })} parent={parent} subtitle={!canSeeTeam() && project}>
      {isMissing ? (
        <Empty title={t('Task not found')}>
          <ErrorText error={details.error} /> {t('Go back and choose a task from the list.')}
        </Empty>
      ) : (
        <Load query={details}>{data => <Task {...data} />}</Load>
      )}
    </Page>
  );
}

function Task({ task, submissions, history, people }: Schema<'AnnotationTaskDetails'>): VNode {
  const own = me.user_id && t('Only your own part is shown.');
  const comment = submissions.findLast(s => s.verdict === task.state && s.judged_at === task.since)?.comment;
  return (
    <>
      <Banner tone={stateTone(task.state)} title={headline(task)}>
        {comment && (
          <p>
            “<bdi>{comment}</bdi>”
          </p>
        )}
        {task.assignee && (
          <p>
            {rich('Assigned to <person></person>', {
              person: () => <PersonLink id={task.assignee} name={task.assignee_name} />,
            })}
          </p>
        )}
      </Banner>
      <Stats>
        {task.annotating_s > 0 && (
          <Stat
            label={t('Annotating time')}
            definition={sentences(ANNOTATING, own)}
            value={formatDuration(task.annotating_s)}
          />
        )}
        {task.reviewing_s > 0 && (
          <Stat
            label={t('Reviewing time')}
            definition={sentences(REVIEWING, own)}
            value={formatDuration(task.reviewing_s)}
          />
        )}
        <Stat
          label={t('count::Submissions')}
          definition={sentences(t('How often the task was submitted.'), own)}
          value={formatNumber(submissions.length)}
        />
      </Stats>
      <Table
        title={t('list::Submissions')}
        rows={submissions}
        columns={[
          timeColumn<Submission>(
            t('time::Submitted'),
            s => s.at,
            s => s.time_unknown,
          ),
          ...personColumns<Submission>(t('Annotator'), s => [s.user_id, s.user_name]),
          {
            label: t('Verdict'),
            isAnswer: true,
            value: s => s.verdict,
            cell: s => <StateBadge state={s.verdict ?? 'not_reviewed'} />,
          },
          ...personColumns<Submission>(t('Reviewer'), s => s.verdict && [s.judged_by, s.judged_by_name]),
          timeColumn<Submission>(
            t('time::Reviewed'),
            s => s.judged_at,
            s => s.judged_time_unknown,
          ),
          {
            label: t('Comment'),
            value: s => s.comment,
            wraps: true,
            isDownloadOnly: !submissions.some(s => s.comment),
          },
        ]}
        empty={
          <Empty title={t('No submissions')}>
            {t('They appear here when the task is submitted in the annotation tool.')}
          </Empty>
        }
      />
      <div class="columns">
        <Table
          title={t('History')}
          rows={history}
          columns={[
            timeColumn<Change>(
              t('Time'),
              change => change.at,
              change => change.time_unknown,
            ),
            {
              label: t('State'),
              isAnswer: true,
              value: change => change.state,
              cell: change => <StateBadge state={change.state} />,
            },
            ...personColumns<Change>(t('By'), change => [change.user_id, change.user_name]),
          ]}
          empty={null}
        />
        <Table
          title={t('Time by person')}
          rows={people}
          columns={[...personColumns<PersonTime>(t('Person'), p => [p.user_id, p.user_name]), ...timeColumns(people)]}
          empty={
            <Empty title={t('No time yet')}>
              {t('Time appears about half a minute after the work. Reload the page.')}
            </Empty>
          }
        />
      </div>
    </>
  );
}

function headline(task: Schema<'AnnotationTask'>): ComponentChildren {
  const when = formatLatest(task.since, task.since_time_unknown);
  const change = t('{state, select, to_do {To do, added} in_work {In work, started} other {{label}}} {when}', {
    state: task.state,
    label: stateLabel(task.state),
    when,
  });
  const person = (): VNode => <PersonLink id={task.user_id} name={task.user_name} />;
  return task.user_id ? rich('{change} by <person></person>', { change, person }) : change;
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
    return id === null ? me.user_id ? t('Someone else') : t('Erased user') : <PersonLink id={id} name={name} />;
  }
  return [
    { label, value: row => personOf(row)?.[1] ?? personOf(row)?.[0], cell },
    { label: t('{label} id', { label }), value: row => personOf(row)?.[0], isDownloadOnly: true },
  ];
}
