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

/** Only the pages for daily work are always in view. The other sections open on demand. */
export type Section = 'work' | 'more' | 'operations';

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
}

const work = (label: string, icon: IconName): PageEntry['menu'] => ({ section: 'work', label, icon });
const more = (label: string, icon: IconName): PageEntry['menu'] => ({ section: 'more', label, icon });
const operations = (label: string, icon: IconName): PageEntry['menu'] => ({ section: 'operations', label, icon });
const canRead = (): boolean => can('figures');
const isAnnotator = (): boolean => canRead() && me.user_id !== null;
const canSeeSources = (): boolean =>
  can('events') || canCorrect() || canOperate() || (canSeeTeam() && me.project_id === null);

export const PAGES: PageEntry[] = [
  { name: 'my-work', component: PersonPage, isAllowed: isAnnotator, menu: work(t('My work'), 'person') },
  { name: 'projects', component: ProjectsPage, isAllowed: canSeeTeam, menu: work(t('Projects'), 'folder') },
  { name: 'people', component: PeoplePage, isAllowed: canSeeTeam, menu: work(t('People'), 'people') },
  { name: 'quality', component: QualityPage, isAllowed: canSeeTeam, menu: work(t('Quality'), 'check') },
  {
    name: 'timesheet',
    component: TimesheetPage,
    isAllowed: canRead,
    menu: work(t('Timesheet'), 'clock'),
    params: periodParams('last_month'),
  },
  {
    name: 'pay',
    component: PayPage,
    isAllowed: () => canManage('pay') || (canRead() && me.has_statements),
    menu: work(t('Pay'), 'money'),
  },
  { name: 'rates', component: RatesPage, isAllowed: () => canManage('pay') },
  { name: 'sources', component: SourcesPage, isAllowed: canSeeSources, menu: work(t('Sources'), 'upload') },
  { name: 'tools', component: ToolsPage, isAllowed: canSeeTeam, menu: more(t('Tools'), 'gauge') },
  { name: 'events', component: EventsPage, isAllowed: canSeeTeam, menu: more(t('Events'), 'pulse') },
  { name: 'analyses', component: AnalysesPage, isAllowed: () => can('analyses'), menu: more(t('Analyses'), 'chart') },
  { name: 'alerts', component: AlertsPage, isAllowed: () => can('analyses'), menu: more(t('Alerts'), 'bell') },
  {
    name: 'calendar',
    component: CalendarPage,
    isAllowed: () => canManage('team'),
    menu: more(t('Calendar'), 'calendar'),
  },
  { name: 'access', component: AccessPage, isAllowed: canManageAccess, menu: more(t('Access'), 'key') },
  {
    name: 'progress',
    component: ClientPage,
    isAllowed: isClient,
    menu: work(t('Progress'), 'folder'),
    params: { project: null },
  },
  { name: 'person', component: PersonPage, isAllowed: canRead },
  { name: 'manage-people', component: ManagePeoplePage, isAllowed: () => canManage('team') },
  { name: 'task', component: TaskPage, isAllowed: canRead },
  { name: 'status', component: StatusPage, isAllowed: canOperateAllTenants, menu: operations(t('Status'), 'pulse') },
  {
    name: 'performance',
    component: PerformancePage,
    isAllowed: canOperateAllTenants,
    menu: operations(t('Performance'), 'gauge'),
  },
  {
    name: 'dead-letters',
    component: DeadLettersPage,
    isAllowed: canOperate,
    menu: operations(t('Dead letters'), 'inbox'),
  },
  { name: 'jobs', component: JobsPage, isAllowed: canOperate, menu: operations(t('Analysis jobs'), 'chart') },
  {
    name: 'replays',
    component: ReplaysPage,
    isAllowed: canOperateAllTenants,
    menu: operations(t('Replays'), 'replay'),
  },
  { name: 'tail', component: TailPage, isAllowed: canOperate, menu: operations(t('Live tail'), 'layers') },
  { name: 'search', component: SearchPage, isAllowed: canOperate, menu: operations(t('Search'), 'search') },
];

/** The role operator starts with operations. Everyone else, including an admin, starts with the team's work. */
export function homePage(): PageEntry | undefined {
  const pages = PAGES.filter(page => page.menu && page.isAllowed());
  return (!can('keys') && pages.find(page => page.menu?.section === 'operations')) || pages[0];
}
