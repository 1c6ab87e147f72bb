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
import { PeoplePage } from '../people/PeoplePage';
import { PersonPage } from '../person/PersonPage';
import { ProjectsPage } from '../projects/ProjectsPage';
import type { IconName } from '../ui/Icon';
import { lazy } from './lazy';
import type { Params } from './location';
import { periodParams } from './selection';

const CalendarPage = lazy(async () => (await import('../calendar/CalendarPage')).CalendarPage);
const AccessPage = lazy(async () => (await import('../access/AccessPage')).AccessPage);
const ClientPage = lazy(async () => (await import('../access/ClientPage')).ClientPage);
const DeadLettersPage = lazy(async () => (await import('../deadLetters/DeadLettersPage')).DeadLettersPage);
const JobsPage = lazy(async () => (await import('../jobs/JobsPage')).JobsPage);
const PayPage = lazy(async () => (await import('../pay/PayPage')).PayPage);
const RatesPage = lazy(async () => (await import('../pay/RatesPage')).RatesPage);
const ManagePeoplePage = lazy(async () => (await import('../people/ManagePeoplePage')).ManagePeoplePage);
const PerformancePage = lazy(async () => (await import('../performance/PerformancePage')).PerformancePage);
const QualityPage = lazy(async () => (await import('../quality/QualityPage')).QualityPage);
const ReplaysPage = lazy(async () => (await import('../replays/ReplaysPage')).ReplaysPage);
const SearchPage = lazy(async () => (await import('../search/SearchPage')).SearchPage);
const SourcesPage = lazy(async () => (await import('../sources/SourcesPage')).SourcesPage);
const StatusPage = lazy(async () => (await import('../status/StatusPage')).StatusPage);
const TaskPage = lazy(async () => (await import('../tasks/TaskPage')).TaskPage);
const TimesheetPage = lazy(async () => (await import('../timesheet/TimesheetPage')).TimesheetPage);

export interface PageEntry {
  /** The last segment of the URL. */
  name: string;
  component: FunctionComponent;
  /** This only hides what would fail. The API enforces access. */
  isAllowed: () => boolean;
  /** Pages without it are reached through links. */
  menu?: { section: 'Work' | 'Operations'; label: string; icon: IconName };
  /** URL parameters that the menu's link sets. */
  params?: Params;
}

const work = (label: string, icon: IconName): PageEntry['menu'] => ({ section: 'Work', label, icon });
const operations = (label: string, icon: IconName): PageEntry['menu'] => ({ section: 'Operations', label, icon });
const canRead = (): boolean => can('figures');
const isAnnotator = (): boolean => canRead() && me.user_id !== null;
const canSeeSources = (): boolean =>
  can('events') || canCorrect() || canOperate() || (canSeeTeam() && me.project_id === null);

export const PAGES: PageEntry[] = [
  { name: 'my-work', component: PersonPage, isAllowed: isAnnotator, menu: work('My work', 'person') },
  { name: 'projects', component: ProjectsPage, isAllowed: canSeeTeam, menu: work('Projects', 'folder') },
  { name: 'people', component: PeoplePage, isAllowed: canSeeTeam, menu: work('People', 'people') },
  { name: 'quality', component: QualityPage, isAllowed: canSeeTeam, menu: work('Quality', 'check') },
  {
    name: 'timesheet',
    component: TimesheetPage,
    isAllowed: canRead,
    menu: work('Timesheet', 'clock'),
    params: periodParams('last_month'),
  },
  {
    name: 'pay',
    component: PayPage,
    isAllowed: () => canManage('pay') || (canRead() && me.has_statements),
    menu: work('Pay', 'money'),
  },
  { name: 'rates', component: RatesPage, isAllowed: () => canManage('pay') },
  { name: 'sources', component: SourcesPage, isAllowed: canSeeSources, menu: work('Sources', 'upload') },
  { name: 'calendar', component: CalendarPage, isAllowed: () => canManage('team'), menu: work('Calendar', 'calendar') },
  { name: 'access', component: AccessPage, isAllowed: canManageAccess, menu: work('Access', 'key') },
  {
    name: 'progress',
    component: ClientPage,
    isAllowed: isClient,
    menu: work('Progress', 'folder'),
    params: { project: null },
  },
  { name: 'person', component: PersonPage, isAllowed: canRead },
  { name: 'manage-people', component: ManagePeoplePage, isAllowed: () => canManage('team') },
  { name: 'task', component: TaskPage, isAllowed: canRead },
  { name: 'status', component: StatusPage, isAllowed: canOperateAllTenants, menu: operations('Status', 'pulse') },
  {
    name: 'performance',
    component: PerformancePage,
    isAllowed: canOperateAllTenants,
    menu: operations('Performance', 'gauge'),
  },
  {
    name: 'dead-letters',
    component: DeadLettersPage,
    isAllowed: canOperate,
    menu: operations('Dead letters', 'inbox'),
  },
  { name: 'jobs', component: JobsPage, isAllowed: canOperate, menu: operations('Analysis jobs', 'chart') },
  { name: 'replays', component: ReplaysPage, isAllowed: canOperateAllTenants, menu: operations('Replays', 'replay') },
  { name: 'search', component: SearchPage, isAllowed: canOperate, menu: operations('Search', 'search') },
];

/** The role operator starts with operations. Everyone else, including an admin, starts with the team's work. */
export function homePage(): PageEntry | undefined {
  const pages = PAGES.filter(page => page.menu && page.isAllowed());
  return (!can('keys') && pages.find(page => page.menu?.section === 'Operations')) || pages[0];
}
