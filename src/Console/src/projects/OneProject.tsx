import type { VNode } from 'preact';
import { can, me } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { Attention } from '../attention/Attention';
import { ProjectFilter, TimeZoneFilter } from '../shell/Filters';
import { pageUrl } from '../shell/location';
import { Page } from '../shell/Page';
import { timeZone } from '../shell/selection';
import { ProjectTasks } from '../tasks/ProjectTasks';
import { formatCount, formatDate, formatNumber, projectName } from '../ui/format';
import { Load } from '../ui/Messages';
import { Stat, Stats } from '../ui/Stat';
import { ArchiveProject } from './archive';
import { BurnUp } from './BurnUp';
import { PlanButton } from './PlanButton';
import {
  formatChance,
  formatPace,
  formatRange,
  MEANINGS,
  Outlook,
  type Project,
  REFRESH_MS,
  STATUSES,
} from './progress';

export function OneProject({ id }: { id: string }): VNode {
  const input = { path: { project_id: id }, query: { tz: timeZone() } };
  const forecast = useQuery('/api/v1/projects/{project_id}/forecast', input, REFRESH_MS);
  const controls = (
    <>
      <a class="button" href={pageUrl('quality')}>
        Label quality
      </a>
      <ProjectFilter />
      <TimeZoneFilter />
    </>
  );
  return (
    <Page
      title={forecast.data ? projectName(forecast.data.project) : forecast.error ? id : 'Project'}
      parent={me.project_id ? undefined : { label: 'All projects', href: pageUrl('projects', { project: null }) }}
      controls={controls}
    >
      <Load query={forecast}>
        {data => {
          const { project } = data;
          const [title, detail] = answer(project, data.today);
          return (
            <>
              <Outlook
                data={data}
                tone={STATUSES[project.status]?.[1] ?? 'neutral'}
                title={title}
                action={can('analyses') && <PlanButton project={project} onChange={forecast.reload} />}
              >
                {detail}
              </Outlook>
              <Numbers {...project} />
              <Attention />
              {data.history.length > 0 && <BurnUp title="Tasks done" forecast={data} />}
            </>
          );
        }}
      </Load>
      {!!forecast.data?.project.known_tasks && <ProjectTasks />}
      <ArchiveProject id={id} />
    </Page>
  );
}

/** Whether the project is on time, and then why or what to do next. */
function answer({ status, plan, forecast, left, done, known_tasks }: Project, today: string): [string, string] {
  const due = formatDate(plan.due_date);
  const next = can('analyses') ? 'Set' : 'Ask someone with the role analyst to set';
  if (status === 'finished') {
    const total = plan.total_tasks ?? known_tasks;
    const rest =
      known_tasks > total
        ? `. The plan has only ${formatNumber(total)} of the ${formatNumber(known_tasks)} tasks that your tool has reported`
        : ', and none are left';
    return ['Finished', `${formatCount(done, 'task is', 'tasks are')} done${rest}.`];
  }

  const isOverdue = status === 'late' && (plan.due_date ?? today) < today;
  const overdue = isOverdue && `Late: ${formatCount(left ?? 0, 'task')} left after the deadline of ${due}`;
  if (forecast.finish_p50) {
    const expected = `to finish on ${formatDate(forecast.finish_p50)}`;
    if (!plan.due_date) return [`Expected ${expected}`, `${next} a deadline to see whether that is on time.`];
    if (overdue) return [overdue, `The project is expected ${expected}.`];
    return [
      `${STATUSES[status]?.[0]}: expected ${expected}`,
      `The chance of meeting the deadline of ${due} is ${formatChance(forecast.on_time_chance ?? 0)}.`,
    ];
  }

  const [title, detail] =
    known_tasks === 0
      ? ['No tasks yet', 'Progress is counted in tasks. Connect your tool, import a file or send task_status events.']
      : forecast.code === 'no_total'
        ? ['A forecast needs a plan', `Your tool doesn't report how many tasks there are. ${next} the total.`]
        : forecast.code === 'no_progress'
          ? [
              'No task was finished in the last 14 days',
              'Check whether work has stopped, or tasks wait for review. If you review only a sample, say so in the plan.',
            ]
          : [
              'Too little history for a forecast',
              'It needs a week of work, with tasks finished on at least four days.',
            ];
  return overdue
    ? [overdue, `${title}. ${detail}`]
    : [title, plan.due_date ? `${detail} The deadline is ${due}.` : detail];
}

function Numbers({ done, total, left, plan, pace, forecast, waiting_for_review, done_when }: Project): VNode {
  const hasReviews = done_when === 'accepted';
  return (
    <Stats>
      <Stat
        label="Done"
        definition={MEANINGS.done}
        value={formatNumber(done)}
        note={`${hasReviews ? 'Accepted' : 'Submitted'} or skipped`}
      />
      <Stat
        label="Left"
        definition={MEANINGS.left}
        value={formatNumber(left)}
        note={total && `Of ${formatNumber(total)} ${plan.total_tasks ? 'planned' : 'created so far'}`}
      />
      <Stat
        label="Waiting for review"
        definition={MEANINGS.waiting}
        value={formatNumber(waiting_for_review)}
        note={!hasReviews && (plan.done_when ? 'Not needed for the plan' : 'No reviews so far')}
      />
      <Stat
        label="Tasks per day"
        definition={MEANINGS.pace}
        value={formatPace(pace?.per_day)}
        note={pace?.needed_per_day != null && `The deadline needs ${formatPace(pace.needed_per_day)}`}
      />
      <Stat
        label="Expected finish"
        definition={MEANINGS.finish}
        value={formatDate(forecast.finish_p50)}
        note={forecast.finish_p50 && `Likely ${formatRange(forecast)}`}
      />
    </Stats>
  );
}
