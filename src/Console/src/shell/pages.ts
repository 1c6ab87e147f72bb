import type { FunctionComponent } from 'preact';
import {
  can,
  canCorrect,
  canManage,
  canManageAccess,
  canOperate,
  canOperateAllTenants,
  canSeeTeam,
  isClient,
  me,
} from '../api/identity';
import { t } from '../i18n/messages';
import type { IconName } from '../ui/Icon';
import { lazy } from './lazy';
import type { Params } from './location';
import { periodParams } from './selection';

const AccessPage = lazy(async () => (await import('../access/AccessPage')).AccessPage);
const AlertsPage = lazy(async () => (await import('../alerts/AlertsPage')).AlertsPage);
const AnalysesPage = lazy(async () => (await import('../analyses/AnalysesPage')).AnalysesPage);
const CalendarPage = lazy(async () => (await import('../calendar/CalendarPage')).CalendarPage);
const ClientPage = lazy(async () => (await import('../access/ClientPage')).ClientPage);
const DeadLettersPage = lazy(async () => (await import('../deadLetters/DeadLettersPage')).DeadLettersPage);
const EventsPage = lazy(async () => (await import('../events/EventsPage')).EventsPage);
const JobsPage = lazy(async () => (await import('../jobs/JobsPage')).JobsPage);
const ManagePeoplePage = lazy(async () => (await import('../people/ManagePeoplePage')).ManagePeoplePage);
const PayPage = lazy(async () => (await import('../pay/PayPage')).PayPage);
const PeoplePage = lazy(async () => (await import('../people/PeoplePage')).PeoplePage);
const PerformancePage = lazy(async () => (await import('../performance/PerformancePage')).PerformancePage);
const PersonPage = lazy(async () => (await import('../person/PersonPage')).PersonPage);
const ProjectsPage = lazy(async () => (await import('../projects/ProjectsPage')).ProjectsPage);
const QualityPage = lazy(async () => (await import('../quality/QualityPage')).QualityPage);
const RatesPage = lazy(async () => (await import('../pay/RatesPage')).RatesPage);
const ReplaysPage = lazy(async () => (await import('../replays/ReplaysPage')).ReplaysPage);
const SearchPage = lazy(async () => (await import('../search/SearchPage')).SearchPage);
const SourcesPage = lazy(async () => (await import('../sources/SourcesPage')).SourcesPage);
const StatusPage = lazy(async () => (await import('../status/StatusPage')).StatusPage);
const TailPage = lazy(async () => (await import('../tail/TailPage')).TailPage);
const TaskPage = lazy(async () => (await import('../tasks/TaskPage')).TaskPage);
const TimesheetPage = lazy(async () => (await import('../timesheet/TimesheetPage')).TimesheetPage);
const ToolsPage = lazy(async () => (await import('../tools/ToolsPage')).ToolsPage);

/** The menu groups pages by job. Those that are rarely needed are folded under More. */
export type Section = 'team' | 'data' | 'pipeline' | 'more';

export interface PageEntry {
  /** The last segment of the URL. */
  name: string;
  component: FunctionComponent;
  /** This only hides what would fail. The API enforces access. */
  isAllowed: () => boolean;
  /** Pages without it are reached through links. */
  menu?: { section: Section; label: string; icon: IconName };
  /** URL parameters that the menu's link sets. */
  params?: Params;
  /** The page isn't translated, like the logs, settings and commands that it quotes. */
  isEnglish?: boolean;
  /** The page exists only on an installation that requires API keys. */
  needsKeys?: boolean;
}

const inSection =
  (section: Section) =>
  (label: string, icon: IconName): PageEntry['menu'] => ({ section, label, icon });
const [team, data, pipeline, more] = [inSection('team'), inSection('data'), inSection('pipeline'), inSection('more')];
const canRead = (): boolean => can('figures');
const isAnnotator = (): boolean => canRead() && me.user_id !== null;
const canSeeSources = (): boolean =>
  can('events') || canCorrect() || canOperate() || (canSeeTeam() && me.project_id === null);

export const PAGES: PageEntry[] = [
  {
    name: 'my-work',
    component: PersonPage,
    isAllowed: isAnnotator,
    menu: team(t('My work'), 'person'),
    needsKeys: true,
  },
  { name: 'projects', component: ProjectsPage, isAllowed: canSeeTeam, menu: team(t('Projects'), 'folder') },
  { name: 'people', component: PeoplePage, isAllowed: canSeeTeam, menu: team(t('People'), 'people') },
  { name: 'quality', component: QualityPage, isAllowed: canSeeTeam, menu: team(t('Quality'), 'check') },
  {
    name: 'timesheet',
    component: TimesheetPage,
    isAllowed: canRead,
    menu: team(t('Timesheet'), 'clock'),
    params: periodParams('last_month'),
  },
  {
    name: 'pay',
    component: PayPage,
    isAllowed: () => canManage('pay') || (canRead() && me.has_statements),
    menu: team(t('Pay'), 'money'),
  },
  { name: 'rates', component: RatesPage, isAllowed: () => canManage('pay') },
  { name: 'sources', component: SourcesPage, isAllowed: canSeeSources, menu: team(t('Sources'), 'upload') },
  {
    name: 'progress',
    component: ClientPage,
    isAllowed: isClient,
    menu: team(t('Progress'), 'folder'),
    params: { project: null },
    needsKeys: true,
  },
  { name: 'person', component: PersonPage, isAllowed: canRead },
  { name: 'manage-people', component: ManagePeoplePage, isAllowed: () => canManage('team') },
  { name: 'task', component: TaskPage, isAllowed: canRead },

  { name: 'events', component: EventsPage, isAllowed: canSeeTeam, menu: data(t('Events'), 'pulse') },
  { name: 'tail', component: TailPage, isAllowed: canOperate, menu: data(t('Live tail'), 'layers') },
  { name: 'analyses', component: AnalysesPage, isAllowed: () => can('analyses'), menu: data(t('Analyses'), 'chart') },
  { name: 'alerts', component: AlertsPage, isAllowed: () => can('analyses'), menu: data(t('Alerts'), 'bell') },
  { name: 'tools', component: ToolsPage, isAllowed: canSeeTeam, menu: data(t('Tools'), 'gauge') },

  { name: 'status', component: StatusPage, isAllowed: canOperateAllTenants, menu: pipeline(t('Status'), 'flow') },
  {
    name: 'dead-letters',
    component: DeadLettersPage,
    isAllowed: canOperate,
    menu: pipeline(t('Dead letters'), 'inbox'),
    isEnglish: true,
  },
  {
    name: 'replays',
    component: ReplaysPage,
    isAllowed: canOperateAllTenants,
    menu: pipeline(t('Replays'), 'replay'),
    isEnglish: true,
  },

  {
    name: 'calendar',
    component: CalendarPage,
    isAllowed: () => canManage('team'),
    menu: more(t('Calendar'), 'calendar'),
  },
  {
    name: 'access',
    component: AccessPage,
    isAllowed: canManageAccess,
    menu: more(t('Access'), 'key'),
    needsKeys: true,
  },
  {
    name: 'jobs',
    component: JobsPage,
    isAllowed: canOperate,
    menu: more(t('Analysis jobs'), 'chart'),
    isEnglish: true,
  },
  {
    name: 'performance',
    component: PerformancePage,
    isAllowed: canOperateAllTenants,
    menu: more(t('Performance'), 'gauge'),
    isEnglish: true,
  },
  { name: 'search', component: SearchPage, isAllowed: canOperate, menu: more(t('Search'), 'search'), isEnglish: true },
];

export function needsOperationsApi({ isAllowed }: PageEntry): boolean {
  return isAllowed === canOperate || isAllowed === canOperateAllTenants;
}

/** The role operator starts with the pipeline. Everyone else, including an admin, starts with the team's work. */
export function homePage(): PageEntry | undefined {
  const pages = PAGES.filter(page => page.menu && page.isAllowed());
  return (!can('keys') && pages.find(page => page.menu?.section === 'pipeline')) || pages[0];
}
