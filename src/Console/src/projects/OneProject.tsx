import type { VNode } from 'preact';
import { me } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { Attention } from '../attention/Attention';
import { t } from '../i18n/messages';
import { PeriodFilter, ProjectFilter, TimeZoneFilter } from '../shell/Filters';
import { lazy } from '../shell/lazy';
import { pageUrl } from '../shell/location';
import { Page } from '../shell/Page';
import { timeZone } from '../shell/selection';
import { projectName } from '../ui/format';
import { Load } from '../ui/Messages';
import { answer } from './answer';
import { ArchiveProject } from './archive';
import { BurnUp } from './BurnUp';
import { ProgressStats } from './ProgressStats';
import { hasProgress, isBehind, Outlook, REFRESH_MS, STATUSES } from './progress';
import { usePlanEditor } from './usePlanEditor';

const Efficiency = lazy(async () => (await import('../efficiency/Efficiency')).Efficiency);
const ProjectTasks = lazy(async () => (await import('../tasks/ProjectTasks')).ProjectTasks);

export function OneProject({ id }: { id: string }): VNode {
  const input = { path: { project_id: id }, query: { tz: timeZone() } };
  const forecast = useQuery('/api/v1/projects/{project_id}/forecast', input, REFRESH_MS);
  const editor = usePlanEditor(forecast.reload);
  const controls = (
    <>
      <a class="button" href={pageUrl('quality')}>
        {t('Label quality')}
      </a>
      <ProjectFilter />
      <PeriodFilter />
      <TimeZoneFilter />
    </>
  );
  return (
    <Page
      title={forecast.data ? projectName(forecast.data.project) : forecast.error ? id : t('Project')}
      parent={me.project_id ? undefined : { label: t('All projects'), href: pageUrl('projects', { project: null }) }}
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
                tone={hasProgress(project) ? (STATUSES[project.status]?.[1] ?? 'neutral') : 'accent'}
                title={title}
                action={editor.button(project)}
              >
                {detail}
              </Outlook>
              <ProgressStats {...project} />
              <Attention isBehind={isBehind(project)} />
              {data.history.length > 0 && <BurnUp forecast={data} />}
            </>
          );
        }}
      </Load>
      <Efficiency />
      {!!forecast.data?.project.known_tasks && <ProjectTasks />}
      <ArchiveProject id={id} />
      {editor.dialog}
    </Page>
  );
}
