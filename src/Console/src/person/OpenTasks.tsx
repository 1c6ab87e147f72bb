import type { VNode } from 'preact';
import { download, type Schema } from '../api/client';
import { canSeeTeam } from '../api/identity';
import { PersonLink, ProjectLink, TaskLink } from '../shell/links';
import { selectedProject } from '../shell/selection';
import { StateBadge, waitingColumn } from '../tasks/taskParts';
import { projectName } from '../ui/format';
import { Empty } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';

export function OpenTasks({ list }: { list: Schema<'OpenTaskList'> }): VNode {
  const { tasks, user_id } = list;
  const columns: Column<Schema<'OpenTask'>>[] = [
    { label: 'Task', value: t => t.task_id, cell: t => <TaskLink projectId={t.project_id} id={t.task_id} /> },
    {
      label: 'State',
      value: t => t.state,
      cell: t => <StateBadge state={t.state === 'in_work' && t.returned_at ? 'in_rework' : t.state} />,
    },
    { label: 'Project', value: projectName, cell: t => <ProjectLink id={t.project_id} name={t.project_name} /> },
    {
      label: 'Returned by',
      value: t => t.returned_by_name ?? t.returned_by,
      cell: t => <PersonLink id={t.returned_by} name={t.returned_by_name} />,
      isDownloadOnly: !canSeeTeam(),
    },
    { label: 'Comment', value: t => t.comment, wraps: true, isDownloadOnly: !tasks.some(t => t.comment) },
    waitingColumn(),
  ];
  const query = { project_id: selectedProject(), format: 'csv', bom: true };
  return (
    <Table
      title="Returned and open tasks"
      columns={columns}
      rows={tasks}
      pageSize={5}
      onDownload={() => download('/api/v1/users/{user_id}/open-tasks', { path: { user_id }, query }, 'open-tasks.csv')}
      empty={<Empty title="Nothing is waiting">Pick the next task in the annotation tool.</Empty>}
      footer={
        tasks.length < list.returned + list.in_work + list.to_do && (
          <p class="muted">There are more tasks. The CSV file has all of them.</p>
        )
      }
    />
  );
}
