import { canSeeTeam } from '../api/identity';
import { useAsync, useQuery } from '../api/useQuery';
import { listProjects } from '../shell/Filters';
import { personName, projectName } from '../ui/format';

/** Display names by id. */
export function useProjectNames(): Map<string, string> {
  const projects = useAsync(canSeeTeam() ? 'projects' : null, listProjects).data;
  return new Map(projects?.map(project => [project.project_id, projectName(project)]));
}

/** Display names by id. */
export function usePersonNames(isNeeded: boolean): Map<string, string> {
  const users = useQuery('/api/v1/users', isNeeded && canSeeTeam() ? { query: { limit: 500 } } : null).data?.users;
  return new Map(users?.map(user => [user.user_id, personName(user)]));
}
