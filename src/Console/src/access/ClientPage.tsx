import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { BurnUp } from '../projects/BurnUp';
import { ProgressStats } from '../projects/ProgressStats';
import {
  awaitsImport,
  formatAmount,
  formatDataUntil,
  hasWrongUnit,
  type Project,
  REFRESH_MS,
  STATUSES,
  showsProgress,
  statusOf,
  workHeadline,
} from '../projects/progress';
import { isNearlyComplete } from '../shell/incompleteReasons';
import { pageUrl, param } from '../shell/location';
import { Page } from '../shell/Page';
import { timeZone } from '../shell/selection';
import { formatDate, projectName } from '../ui/format';
import { Badge, Banner, Empty, Load } from '../ui/Messages';
import { Progress } from '../ui/Stat';

const NO_FORECAST: Record<string, string> = {
  nothing_left: t('All work is done'),
  no_total: t('No forecast until the team sets a total'),
  no_progress: t('No recent progress'),
};

/** A client's only page. Unlike Projects, it shows no people and gives no advice that only the team can follow. */
export function ClientPage(): VNode {
  const overview = useQuery('/api/v1/stats/projects', { query: { tz: timeZone() } }, REFRESH_MS);
  const projects = overview.data?.projects ?? [];
  const shown = projects.length === 1 ? projects[0] : projects.find(project => project.project_id === param('project'));
  const parent = { label: t('All projects'), href: pageUrl('progress', { project: null }) };
  return (
    <Page title={shown ? projectName(shown) : t('Progress')} parent={shown && projects.length > 1 ? parent : undefined}>
      <Load query={overview}>{data => (shown ? <Details id={shown.project_id} /> : <Overview {...data} />)}</Load>
    </Page>
  );
}

function Overview({ projects, incomplete_reasons }: Schema<'ProjectOverview'>): VNode {
  const isComplete = isNearlyComplete(incomplete_reasons);
  if (projects.length === 0)
    return <Empty title={t('No current projects')}>{t('Ask the team which projects are shared with you.')}</Empty>;
  return (
    <>
      {!isComplete && <Provisional />}
      <div class="columns">
        {projects.map(project => {
          const { project_id, status, done, total, plan } = project;
          return (
            <div key={project_id} class="card stack">
              <div class="row spread">
                <h2>
                  <a href={pageUrl('progress', { project: project_id })}>{projectName(project)}</a>
                </h2>
                <Badge tone={isComplete ? STATUSES[status]?.[1] : 'neutral'}>{statusOf(project)}</Badge>
              </div>
              <p class="row">
                {!!total && showsProgress(project) && (
                  <Progress
                    value={done / total}
                    label={t('Progress of {project}', { project: projectName(project) })}
                  />
                )}
                {amountDone(project)}
              </p>
              <p class="muted">
                {outlook(project)}
                {plan.due_date && ` · ${t('Deadline {date}', { date: formatDate(plan.due_date) })}`}
              </p>
            </div>
          );
        })}
      </div>
    </>
  );
}

function Details({ id }: { id: string }): VNode {
  const input = { path: { project_id: id }, query: { tz: timeZone() } };
  const query = useQuery('/api/v1/projects/{project_id}/forecast', input, REFRESH_MS);
  return (
    <Load query={query}>
      {data => {
        const { status, plan, data_until } = data.project;
        const deadline = t('The deadline is {due}.', { due: formatDate(plan.due_date) });
        const [label, tone] = STATUSES[status] ?? [status, 'neutral'];
        const isComplete = isNearlyComplete(data.incomplete_reasons);
        return (
          <>
            <Banner
              tone={isComplete ? tone : 'neutral'}
              title={showsProgress(data.project) ? outlook(data.project) : amountDone(data.project)}
            >
              {!showsProgress(data.project) && <p>{outlook(data.project)}</p>}
              {plan.due_date &&
                (status === 'unknown' ? deadline : t('{title}. {detail}', { title: label, detail: deadline }))}
              {data_until && status !== 'finished' && !awaitsImport(data.project) && (
                <p>{formatDataUntil(data_until)}</p>
              )}
            </Banner>
            {!isComplete && <Provisional />}
            <ProgressStats {...data.project} />
            {data.history.length > 0 && <BurnUp forecast={data} />}
          </>
        );
      }}
    </Load>
  );
}

function Provisional(): VNode {
  return (
    <Banner tone="warn">{t('Some work may not be counted yet, so these numbers and dates are provisional.')}</Banner>
  );
}

function amountDone(project: Project): string {
  const { done, total, unit } = project;
  if (!showsProgress(project)) return workHeadline([project]) ?? t('No progress reported yet');
  if (total) return t('{done, number} of {total} done', { done, total: formatAmount(total, unit) });
  return t('{amount} done so far', { amount: formatAmount(done, unit) });
}

function outlook(project: Project): string {
  const { forecast } = project;
  if (awaitsImport(project)) return formatDataUntil(project.data_until);
  return forecast.finish_p50
    ? t('Expected to finish on {date}', { date: formatDate(forecast.finish_p50) })
    : (NO_FORECAST[hasWrongUnit(project) ? 'no_total' : forecast.code] ?? t('Too early for a forecast'));
}
