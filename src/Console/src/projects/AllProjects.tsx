import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import type { Schema } from '../api/client';
import { can, canManage, me } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { Attention } from '../attention/Attention';
import { rich, t } from '../i18n/messages';
import { PeriodFilter, ProjectFilter, TimeZoneFilter } from '../shell/Filters';
import { Incomplete } from '../shell/Incomplete';
import { lazy } from '../shell/lazy';
import { pageUrl } from '../shell/location';
import { Page } from '../shell/Page';
import { timeZone } from '../shell/selection';
import { Empty, Load } from '../ui/Messages';
import { Table } from '../ui/Table';
import { ArchivedProjects } from './archive';
import { columns } from './columns';
import {
  awaitsImport,
  formatDataUntil,
  hasOnlyObjects,
  hasProgress,
  isBehind,
  Outlook,
  type Project,
  REFRESH_MS,
  STATUSES,
  workHeadline,
} from './progress';
import { usePlanEditor } from './usePlanEditor';

const BurnUp = lazy(async () => (await import('./BurnUp')).BurnUp);
const Setup = lazy(async () => (await import('./Setup')).Setup);
const DeveloperLink = lazy(async () => (await import('../firstEvent/DeveloperLink')).DeveloperLink);
const Efficiency = lazy(async () => (await import('../efficiency/Efficiency')).Efficiency);

export function AllProjects(): VNode {
  const overview = useQuery('/api/v1/stats/projects', { query: { tz: timeZone() } }, REFRESH_MS);
  const editor = usePlanEditor(overview.reload);
  // A new team has no forecast to chart yet, so it sees its daily work.
  const projects = overview.data?.projects ?? [];
  const showsWork = projects.length > 0 && !projects.some(p => p.forecast.code === 'ok');
  const setupKey = `pipeline.setup.${me.tenant}`;
  const controls = (
    <>
      <ProjectFilter />
      {showsWork && <PeriodFilter />}
      <TimeZoneFilter />
    </>
  );
  return (
    <Page title={t('Projects')} controls={controls}>
      <Load query={overview}>
        {data =>
          data.projects.length === 0 ? (
            <>
              {!me.project_id && <DeveloperLink />}
              {canManage('team') && <Setup hasWork={false} storageKey={setupKey} />}
              <Incomplete title={t('Projects may be missing')} reasons={data.incomplete_reasons} />
              <Empty title={t('No projects yet')}>
                {rich(
                  'Projects appear with their first event. <link>Connect a tool or import a file</link> to get started.',
                  { link: text => <a href={pageUrl('sources')}>{text}</a> },
                )}
              </Empty>
            </>
          ) : (
            <>
              <Summary {...data} />
              {canManage('team') && localStorage.getItem(setupKey) && <Setup hasWork storageKey={setupKey} />}
              <Table
                title={t('Progress')}
                columns={columns(data.projects, data.today, editor)}
                rowKey={project => project.project_id}
                rows={data.projects}
                pageSize={10}
                empty=""
              />
              <Attention isBehind={data.projects.some(isBehind)} />
              {showsWork ? <Efficiency /> : <MostUrgent projects={projects} />}
            </>
          )
        }
      </Load>
      <ArchivedProjects />
      {editor.dialog}
    </Page>
  );
}

function Summary(data: Schema<'ProjectOverview'>): VNode {
  const { counts, projects } = data;
  const work = !projects.some(hasProgress) && workHeadline(projects);
  if (work)
    return (
      <Outlook data={data} tone="accent" title={work}>
        {can('analyses') && projects.some(hasOnlyObjects) && t('Set a plan to see when a project will finish.')}
      </Outlook>
    );

  // The projects are sorted by urgency, so the first has the status that matters most.
  const status = projects[0]?.status ?? '';
  const waiting = projects.filter(p => p.status === status && awaitsImport(p));
  const values = { n: projects.filter(p => p.status === status).length, all: projects.length };
  const titles: Record<string, string> = {
    late: t(
      '{n, number} of {all, plural, one {# project} other {# projects}} {n, plural, one {is} other {are}} late',
      values,
    ),
    at_risk: t(
      '{n, number} of {all, plural, one {# project} other {# projects}} {n, plural, one {is} other {are}} at risk',
      values,
    ),
    unknown: t(
      '{n, number} of {all, plural, one {# project} other {# projects}} {n, plural, one {is} other {are}} ' +
        'without a forecast',
      values,
    ),
    // "1 of 5" would suggest that the others are behind, but they are finished or have no deadline.
    on_track: t('{n, plural, one {# project is} other {# projects are}} on track', { n: values.n }),
    no_deadline: can('analyses')
      ? t('Set a deadline to see whether a project is on time')
      : t('No current project has a deadline'),
    finished: t('All projects are finished'),
  };
  const others = Object.entries({
    at_risk: t('{n, number} at risk', { n: counts.at_risk }),
    on_track: t('{n, number} on track', { n: counts.on_track }),
    unknown: t('{n, number} without a forecast', { n: counts.unknown }),
    no_deadline: t('{n, number} without a deadline', { n: counts.no_deadline }),
    finished: t('{n, number} finished', { n: counts.finished }),
  })
    .filter(([name]) => name !== status && projects.some(p => p.status === name))
    .map(([, text]) => text);
  return (
    <Outlook
      data={data}
      tone={status === 'no_deadline' ? 'accent' : (STATUSES[status]?.[1] ?? 'neutral')}
      title={
        status === 'unknown' && waiting.length === values.n
          ? formatDataUntil(
              waiting
                .map(p => p.data_until)
                .sort()
                .at(-1),
            )
          : (titles[status] ?? status)
      }
    >
      {others.join(' · ')}
    </Outlook>
  );
}

/** The chart of the first project that has a forecast. */
function MostUrgent({ projects }: { projects: Project[] }): VNode | null {
  const project = projects.find(p => p.forecast.code === 'ok');
  const input = project ? { path: { project_id: project.project_id }, query: { tz: timeZone() } } : null;
  const forecast = useQuery('/api/v1/projects/{project_id}/forecast', input);
  // It follows the list, which is reloaded regularly and after a plan changes.
  useEffect(() => {
    if (forecast.data || forecast.error) forecast.reload();
  }, [projects]);
  return project ? <Load query={forecast}>{data => <BurnUp namesProject forecast={data} />}</Load> : null;
}
