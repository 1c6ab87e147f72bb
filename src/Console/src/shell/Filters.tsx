import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { me } from '../api/identity';
import { useAsync } from '../api/useQuery';
import { t } from '../i18n/messages';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import { compareText, formatDate, localDate, projectName } from '../ui/format';
import { toOptions } from '../ui/options';
import { formatZone, listTimeZones } from '../ui/timeZones';
import { currentUrl, navigate, pageName, setParams } from './location';
import { PERIODS, periodParams, rangeParams, selectedProject, selectedWindow, timeZone } from './selection';

const PROJECTS_MAX = 2000;
const ALL_ZONES_AFTER_MS = 1500;
const [SELECTED_RANGE, NEW_RANGE] = ['range', 'custom'];

type Project = Pick<Schema<'KnownProject'>, 'project_id' | 'project_name'> & { archived?: boolean | null };

let choice: { page: string; project: string } | undefined;

/** Selects the project, the period and the time zone. */
export function Filters({ defaultPeriod }: { defaultPeriod?: string }): VNode {
  return (
    <>
      <ProjectFilter />
      <PeriodFilter defaultPeriod={defaultPeriod} />
      <TimeZoneFilter />
    </>
  );
}

export function ProjectFilter({ additional = [] }: { additional?: Project[] }): VNode | null {
  const selected = selectedProject();
  const known = useAsync(me.project_id ? null : 'projects', listProjects).data ?? [];
  const projects = [...known, ...additional.filter(p => !known.some(k => k.project_id === p.project_id))];
  const list = useRef<HTMLSelectElement>(null);
  // After a choice, the page may replace this list with its own, and arrow keys must go on working.
  useLayoutEffect(() => {
    if (choice?.page === pageName() && choice.project === (selected ?? '')) list.current?.focus();
    choice = undefined;
  }, [selected]);
  if (me.project_id) return null;

  function select(project: string): void {
    setParams({ project });
    choice = { page: pageName(), project };
  }

  return (
    <select ref={list} aria-label={t('Project')} value={selected ?? ''} onChange={e => select(e.currentTarget.value)}>
      <option value="">{t('All projects')}</option>
      {selected && !projects.some(p => p.project_id === selected) && <option value={selected}>{selected}</option>}
      {projectOptions(projects.filter(p => !p.archived))}
      {projects.some(p => p.archived) && (
        <optgroup label={t('Archived')}>{projectOptions(projects.filter(p => p.archived))}</optgroup>
      )}
    </select>
  );
}

function projectOptions(projects: Project[]): VNode[] {
  return toOptions(projects.map(project => [project.project_id, projectName(project)]));
}

export async function listProjects(signal: AbortSignal): Promise<Schema<'KnownProject'>[]> {
  const projects: Schema<'KnownProject'>[] = [];
  let cursor: string | undefined;
  do {
    const query = { user_id: me.user_id ?? undefined, limit: 500, cursor };
    const page = await request('get', '/api/v1/projects', { query }, signal);
    projects.push(...page.projects);
    cursor = page.next_cursor ?? undefined;
  } while (cursor && projects.length < PROJECTS_MAX);
  return projects.sort((a, b) => compareText(projectName(a), projectName(b)));
}

export function PeriodFilter({ defaultPeriod }: { defaultPeriod?: string }): VNode {
  const { period, from, to } = selectedWindow(defaultPeriod);
  const [isChoosing, setIsChoosing] = useState(false);
  const close = (): void => setIsChoosing(false);

  useLayoutEffect(() => {
    if (period) navigate(currentUrl(periodParams(period)), { replace: true });
  }, [location.href]);

  function selectRange({ first = '', last = '' }: Record<string, string>): void {
    if (first > last) throw new Error(t('The first day must not be after the last day.'));
    setParams(rangeParams(first, last));
    close();
  }

  return (
    <>
      <select
        aria-label={t('Period')}
        value={period ?? SELECTED_RANGE}
        onChange={({ currentTarget: { value } }) =>
          value === NEW_RANGE ? setIsChoosing(true) : setParams(periodParams(value))
        }
      >
        {toOptions(Object.entries(PERIODS))}
        {!period && <option value={SELECTED_RANGE}>{`${formatDate(from)} – ${formatDate(to)}`}</option>}
        <option value={NEW_RANGE}>{t('Choose dates…')}</option>
      </select>
      {isChoosing && (
        <Dialog title={t('Choose dates')} onClose={close}>
          <Form submitLabel={t('Show')} onSubmit={selectRange} onCancel={close}>
            <Field label={t('First day')}>
              <input name="first" type="date" min="2000-01-01" max="2999-12-31" defaultValue={from} required />
            </Field>
            <Field label={t('Last day')}>
              <input name="last" type="date" max="2999-12-31" defaultValue={to ?? localDate(Date.now())} required />
            </Field>
          </Form>
        </Dialog>
      )}
    </>
  );
}

export function TimeZoneFilter(): VNode {
  // Laying out more than 400 options would delay the page's first numbers.
  const [hasAllZones, setHasAllZones] = useState(false);
  const listAllZones = (): void => setHasAllZones(true);
  useEffect(() => {
    const timer = setTimeout(listAllZones, ALL_ZONES_AFTER_MS);
    return () => clearTimeout(timer);
  }, []);
  const zones = new Set([me.time_zone ?? 'UTC', 'UTC', timeZone(), ...(hasAllZones ? listTimeZones() : [])]);
  // Many zones share the name of their time, so those that aren't in use are listed by id.
  const label = (zone: string): string => (zone === timeZone() ? formatZone(zone) : zone.replaceAll('_', ' '));
  return (
    <select
      class="zone-filter"
      aria-label={t('Time zone')}
      onFocus={listAllZones}
      value={timeZone()}
      onChange={e => setParams({ tz: e.currentTarget.value })}
    >
      {toOptions(
        [...zones].map(zone => [
          zone,
          zone === me.time_zone ? t('{zone} (team)', { zone: formatZone(zone) }) : label(zone),
        ]),
      )}
    </select>
  );
}
